"""The roles: one package for each service or feature that the kit can install on a host.

lb, app, redis          nginx, the Spring Boot app, and Redis with Sentinel and TLS
certificates            self-signed, supplied by the operator, or from an ACME CA
firewall, virtual_ip, baseline (hardening), monitoring
system                  every host's packages, resources and addresses
site.py                 the settings that several roles share
engine                  scripts, steps, the deploy lock and SSH, independent of any role

The roles share a layout: settings, facts (what hosts report), paths, plan (decisions), files
(rendered files), steps (operations) and scripts/. No role imports the workflows in
session_cluster/; see docs/architecture.md.
"""

import sys

if sys.platform == "win32":
    sys.exit("The kit doesn't run on Windows itself: install and run it in WSL (`wsl --install`).")
