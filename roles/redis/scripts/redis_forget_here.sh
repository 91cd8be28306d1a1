# shellcheck shell=sh disable=SC2034
# Deletes the kit's test sessions from this host's Redis, unless that Redis is a replica. The script connects with the
# port and TLS mode that Redis currently uses, because the operator's settings may have changes that aren't deployed
# yet.
. engine/scripts/parts/common.sh
. redis/scripts/parts/redis_cli.sh
. redis/scripts/parts/forget.sh
wait_for_other_runs "$redis_state" "$busy_timeout"
REDISCLI_AUTH=$(cat "$redis_admin_password_file")
export REDISCLI_AUTH
client="$redis_cli $(redis_options "$port")"
forget_sessions
