"""`python -m session_cluster`, which cron and `status --check` run."""

import sys

# Python looks in the current folder first, which may have the user's own `roles`.
sys.path.append(sys.path.pop(0))

from session_cluster.command import main

main()
