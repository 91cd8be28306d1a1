"""`python -m session_cluster`, which cron and `status --check` run."""

from session_cluster.shared.startup.own_modules import hide_own_modules

# Crontab lines from previous kit versions lack Python's -P option, so the user's files in the
# working directory could shadow installed modules.
hide_own_modules()

from session_cluster.command import main

main()
