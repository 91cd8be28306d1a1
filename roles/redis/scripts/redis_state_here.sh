# shellcheck shell=sh disable=SC2034,SC2086
# Prints the state of this host's Redis. The key `marker` shows whether the data has survived a planned restart:
# marker_action "set" creates it, and "del" deletes it.
. redis/scripts/parts/redis_cli.sh
. redis/scripts/parts/state.sh
REDISCLI_AUTH=$(cat "$redis_admin_password_file" 2>/dev/null) || exit
export REDISCLI_AUTH
installed_port=$(sed -n 's/^port //p' "$redis_settings" 2>/dev/null)
client="$redis_cli $(redis_options "${installed_port:-$port}")"
print_redis_state || exit 0
[ "$marker_action" != set ] || timeout 3 $client set "$marker" 1 ex "$marker_seconds" >/dev/null
echo "evicted_sessions $(timeout 3 $client get "$redis_evictions_key")"
echo "has_marker $(timeout 3 $client exists "$marker")"
[ "$marker_action" != del ] || timeout 3 $client del "$marker" >/dev/null
