# shellcheck shell=sh
# Deletes the sessions of the kit's test visitors in an external Redis. Runs on an app server, with the credentials of
# one of its JVMs.
. engine/scripts/parts/common.sh
. redis/scripts/parts/external_login.sh
. redis/scripts/parts/forget.sh
wait_for_other_runs "$redis_state" "$busy_timeout"
log_in_as_slot
forget_sessions
