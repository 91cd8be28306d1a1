# shellcheck shell=sh
# Copies an app's sessions from a snapshot into the live Redis. The snapshot is loaded into a temporary Redis, which
# only this script can reach. The temporary Redis then sends the keys to the live Redis in batches. So the live Redis
# needs no restart, and keeps its replicas and its existing sessions.
#
# Caches and locks (the setting redis_key_prefixes) are not restored. The app refills its caches, and old locks would
# block current work.
. engine/scripts/parts/common.sh
. redis/scripts/parts/redis_cli.sh
. commands/backups/scripts/parts/second_redis.sh
interval=0.1
# The size of a batch in bytes. After each batch, the script waits until every replica lags by less than this size.
# Without that wait, the replicas could fall so far behind that they need a full resync. During the resync, the primary
# would have too few replicas for min-replicas-to-write, and would reject the app's writes.
at_once=$((8 * 1024 * 1024))

# Prints how many bytes the slowest replica lags behind.
behind() {
    ask_redis info replication | tr ':,=' '   ' | awk '
        /^slave[0-9]+ .* online / { for (i = 1; i < NF; i++) if ($i == "offset") has[$1] = $(i + 1) }
        /^master_repl_offset / { taken = $2 }
        END { for (each in has) if (taken - has[each] > most) most = taken - has[each]; print most + 0 }'
}

wait_for_other_runs "$redis_state" "$busy_timeout"
[ "$(ask_redis role | head -n 1)" = master ] ||
    give_up "Redis is not the primary here or does not answer: see session-cluster status, then run the restore again"
load
evicted=$(redis_info_field stats evicted_keys)
restored_count=0 existing_count=0 left=1
tls_port=$(redis_tls_value tls-port)
while [ "$left" != 0 ]; do
    said=$(ask_temporary_redis -x eval "$move" 0 "${tls_port:-$port}" "$at_once" <"$redis_admin_password_file")
    case "$said" in
    [0-9]*) ;;
    *) give_up "Redis stopped accepting sessions after $restored_count: $said. Run the restore again to continue" ;;
    esac
    # shellcheck disable=SC2086
    set -- $said
    restored_count=$((restored_count + $1)) existing_count=$((existing_count + $2)) left=$3
    until [ "$(behind)" -lt "$at_once" ]; do poll_sleep; done
done
say "$restored_count sessions restored$([ "$existing_count" = 0 ] ||
    echo "; $existing_count others already existed and did not change")"
evicted=$(($(redis_info_field stats evicted_keys) - evicted))
[ "$evicted" = 0 ] || say "Redis is full (redis_memory_percent): evicted the $evicted keys closest to expiry"
