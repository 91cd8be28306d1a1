"""The entry point of `python -m session_cluster`, used by cron jobs and by `status --check`."""

from session_cluster.shared.startup.own_modules import hide_own_modules

# Crontab lines from previous kit versions lack Python's -P option, so the user's files in the
# working directory could shadow installed modules.
hide_own_modules()

from session_cluster.command import main

main()
