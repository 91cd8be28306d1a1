"""The entry point of `python -m session_cluster`, used by cron jobs and by `status --check`."""

from session_cluster.command import main

main()
