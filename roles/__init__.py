"""The kit's modules: one folder per subject, and an engine that knows none of them.

Subjects:
lb               nginx: sites, upstreams, affinity, limits
app              the app server: the JAR, its environment, slots, revisions and Java
redis            Redis and its users; sentinel/ for failover, tls/ for encryption
certificates     TLS certificates of the load balancers: self-signed, your own, or from an authority
firewall, virtual_ip, baseline (hardening of sshd and the kernel)
hosts            every host: preflight checks, packages, status
network          which hosts reach each other, and whether this machine reaches the site
rehearsal        tests a release with copies of live sessions
visits           the journey and the test visitor
hooks            the operator's own commands
monitoring       metrics for node_exporter
reports          the report of each run
backups, retiring, patching, drill

Assembled from the subjects:
settings, paths, survey, cluster
run              the current run: surveys of its hosts, and decisions

Shared:
engine           runs scripts and steps on hosts, under the deploy lock
connection       SSH
configuration    reads and validates inventories and settings
cli              the command line and its output
templates, errors

The rollout and `patch`, which span the subjects, are in session_cluster/.

Each subject has the same files, as far as it needs them: settings, facts (what hosts report),
paths, plan (decisions), files (rendered files), steps (operations) and scripts/.
"""

import sys

if sys.platform == "win32":
    sys.exit("The kit doesn't run on Windows itself: install and run it in WSL (`wsl --install`).")
