# shellcheck shell=sh
# Deletes the sessions of the kit's test visitors; prints the keys that existed.
. engine/scripts/parts/common.sh
. redis/scripts/parts/forget.sh
wait_for_other_runs "$redis_state" "$busy_timeout"
REDISCLI_AUTH=$redis_password
export REDISCLI_AUTH
[ -z "$leading" ] || client="$client -h $(sh -c "$leading")"
forget_sessions
