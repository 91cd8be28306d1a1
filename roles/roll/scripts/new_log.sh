# shellcheck shell=sh
# Prints what the release next to the running one has logged in the last `seconds`.
. app/scripts/parts/instances.sh
. app/scripts/parts/log.sh
print_log "$(($(date +%s) - seconds))" "$(main_process)"
