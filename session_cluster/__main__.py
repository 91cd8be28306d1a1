"""The entry point of `python -m session_cluster`, used by cron jobs and by `status --check`."""

from session_cluster.shared.startup.own_modules import hide_own_modules

# Remove the working directory from sys.path, so that the user's files can't shadow installed
# modules. Python's -P option has the same effect, but the crontab lines that previous kit versions
# wrote lack that option.
hide_own_modules()

from session_cluster.command import main

main()
