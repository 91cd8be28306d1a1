"""What a host can be or have. No role imports a workflow; see docs/architecture.md.

lb, app, redis          nginx, the app's two slots, and Redis with Sentinel and TLS
certificates            self-signed, supplied by the operator, or from an ACME CA
firewall, virtual_ip, baseline (hardening), monitoring
system                  every host's packages, resources and addresses
site.py                 the settings that several roles share
engine                  scripts, steps, the lock and SSH; it knows no role

Each role has the same files, as far as it needs them: settings, facts (what hosts report), paths,
plan (decisions), files (rendered files), steps (operations) and scripts/.
"""

import sys

if sys.platform == "win32":
    sys.exit("The kit doesn't run on Windows itself: install and run it in WSL (`wsl --install`).")
