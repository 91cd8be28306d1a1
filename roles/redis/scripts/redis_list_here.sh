# shellcheck shell=sh disable=SC2034
# Lists the sessions in this host's Redis. Uses the port and TLS configuration found on the host, because the operator
# may have changed the settings without deploying them yet.
. redis/scripts/parts/redis_cli.sh
. redis/scripts/parts/list.sh
REDISCLI_AUTH=$(cat "$redis_admin_password_file")
export REDISCLI_AUTH
client="$redis_cli $(redis_options "$port")"
list_sessions 2>/dev/null
