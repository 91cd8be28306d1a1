# shellcheck shell=sh
# Deletes test visitors' sessions in an external Redis, with the login of a slot on this app server.
. engine/scripts/parts/common.sh
. redis/scripts/parts/external_login.sh
. redis/scripts/parts/forget.sh
wait_for_other_runs "$redis_state" "$busy_timeout"
log_in_as_slot
forget_sessions
