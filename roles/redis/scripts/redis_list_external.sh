# shellcheck shell=sh
# Lists the sessions in an external Redis, with the login of a slot on this app server.
. redis/scripts/parts/external_login.sh
. redis/scripts/parts/list.sh
log_in_as_slot
list_sessions 2>/dev/null
