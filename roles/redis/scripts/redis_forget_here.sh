# shellcheck shell=sh disable=SC2034
# Deletes the sessions of the kit's test visitors in this host's Redis. Connects with the port and TLS configuration
# that Redis has now, because the operator's settings may not be deployed yet. On a replica, nothing is deleted.
. engine/scripts/parts/common.sh
. redis/scripts/parts/redis_cli.sh
. redis/scripts/parts/forget.sh
wait_for_other_runs "$redis_state" "$busy_timeout"
REDISCLI_AUTH=$(cat "$redis_admin_password_file")
export REDISCLI_AUTH
client="$redis_cli $(redis_options "$port")"
forget_sessions
