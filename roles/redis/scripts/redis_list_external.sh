# shellcheck shell=sh
# Lists the sessions in an external Redis. Runs on an app server, with the credentials of one of its JVMs.
. redis/scripts/parts/external_login.sh
. redis/scripts/parts/list.sh
log_in_as_slot
list_sessions 2>/dev/null
