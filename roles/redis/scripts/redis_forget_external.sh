# shellcheck shell=sh
# Deletes test visitors' sessions in an external Redis, with the login of a slot on this app server.
. engine/scripts/parts/common.sh
. redis/scripts/parts/forget.sh
wait_for_other_runs "$redis_state" "$busy_timeout"
REDISCLI_AUTH=$(sh -c "$print_password")
[ -z "$REDISCLI_AUTH" ] || export REDISCLI_AUTH
user=$(sh -c "$print_user")
client="$client${user:+ --user $user}"
forget_sessions
