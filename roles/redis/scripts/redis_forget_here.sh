# shellcheck shell=sh disable=SC2034
# Deletes test visitors' sessions in this host's Redis, as it is installed. A replica deletes nothing.
. engine/scripts/parts/common.sh
. redis/scripts/parts/redis_cli.sh
. redis/scripts/parts/forget.sh
wait_for_other_runs "$redis_state" "$busy_timeout"
REDISCLI_AUTH=$(cat "$redis_admin_password_file")
export REDISCLI_AUTH
client="$redis_cli $(redis_options "$port")"
forget_sessions
