# shellcheck shell=sh disable=SC2154
# Functions that move the keys of the temporary Redis (second_redis.sh) into the live Redis, in batches. So the live
# Redis needs no restart, and keeps its replicas and its existing sessions.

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

refuse_replica() {
    [ "$(ask_redis role | head -n 1)" = master ] ||
        give_up "Redis is not the primary here or does not answer: see session-cluster status, then try again"
}

# Prints the size of the next batch, which must leave 5 % of Redis's memory free. A full Redis would evict live sessions.
next_batch() {
    limit=$(redis_info_field memory maxmemory)
    room=$((limit * 95 / 100 - $(redis_info_field memory used_memory)))
    if [ "$limit" = 0 ] || [ "$room" -gt "$at_once" ]; then echo "$at_once"; else echo "$room"; fi
}

# Sets `restored_count` and `existing_count`.
move_sessions() {
    restored_count=0 existing_count=0 left=1
    tls_port=$(redis_tls_value tls-port)
    while [ "$left" != 0 ]; do
        batch=$(next_batch)
        [ "$batch" -gt 0 ] ||
            give_up "Redis is full after $restored_count sessions: raise redis_memory_percent, deploy, and try again"
        said=$(ask_temporary_redis -x eval "$move" 0 "$sessions" "${tls_port:-$port}" "$batch" \
            <"$redis_admin_password_file")
        case "$said" in
        [0-9]*) ;;
        *) give_up "Redis stopped accepting sessions after $restored_count: $said. Try again to continue" ;;
        esac
        # shellcheck disable=SC2086
        set -- $said
        restored_count=$((restored_count + $1)) existing_count=$((existing_count + $2)) left=$3
        until [ "$(behind)" -lt "$at_once" ]; do poll_sleep; done
    done
}
