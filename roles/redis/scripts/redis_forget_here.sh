# shellcheck shell=sh disable=SC2034
# Deletes from this host's Redis the sessions that the kit's own test requests have created. On a replica, nothing is
# deleted. The script connects with the port and TLS mode that Redis currently uses. These may differ from the
# operator's settings, if a change hasn't been deployed yet.
. engine/scripts/parts/common.sh
. redis/scripts/parts/redis_cli.sh
. redis/scripts/parts/forget.sh
wait_for_other_runs "$redis_state" "$busy_timeout"
REDISCLI_AUTH=$(cat "$redis_admin_password_file")
export REDISCLI_AUTH
client="$redis_cli $(redis_options "$port")"
forget_sessions
