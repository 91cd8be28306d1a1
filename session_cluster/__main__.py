"""`python -m session_cluster`, which cron and `status --check` run."""

from session_cluster.shared.startup.own_modules import hide_own_modules

# Crontabs from earlier versions lack -P, so Python would prefer the files of the current folder.
hide_own_modules()

from session_cluster.command import main

main()
