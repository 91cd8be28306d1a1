"""The roles: one package for each service that every site has.

The packages and modules cover these topics:

lb, app, redis          nginx, the Spring Boot app, and Redis with Sentinel and TLS
system                  every host's packages, resources and addresses
site.py                 the settings that several roles share
x509                    reads certificates and keys
engine                  scripts, steps, the deploy lock and SSH, independent of any role

The roles use the same module names: `settings`, `facts` (what hosts report), `paths`, `plan`
(decisions), `files` (rendered files) and `steps` (the role's packages, and what changes a host).
A role's folder scripts/ contains the scripts that run on the hosts. No role imports the workflows
in session_cluster/; see .github/architecture.md.
"""

import sys

if sys.platform == "win32":
    sys.exit("The kit doesn't run on Windows itself: install and run it in WSL (`wsl --install`).")
