# shellcheck shell=sh disable=SC2154
# Checks that Redis accepts the app's writes, and reports evictions. With several Redis hosts, only the primary has to
# accept writes.

# Prints a symptom line if Redis has evicted keys recently. Redis counts evictions, but doesn't record when they
# happened. So each health check saves the count in a file, and compares it with the count of the previous check. Once
# the count has grown, every check in the next five minutes prints the symptom. The symptom is cleared sooner if
# maxmemory is raised.
print_evictions() {
    sample=$redis_evictions_file.$$
    printf '%s\n' info "get $redis_evictions_key" | query_redis_with_password "$redis_admin_password_file" |
        tr -d '\r' | awk -F: -v now="$(date +%s)" \
        -v previous="$(cat "$redis_evictions_file" 2>/dev/null)" -v sample="$sample" '
        { info[$1] = $2 }
        END {
            if (!("evicted_keys" in info)) exit 1
            # keep-room.lua stores its own count as RUN_ID:COUNT.
            count = info["evicted_keys"] + info[info["run_id"]]
            limit = info["maxmemory"]; uptime = info["uptime_in_seconds"]
            is_full = info["used_memory"] > 0.9 * limit
            split(previous, last, " ")
            last_process = last[1]; last_count = last[2]; last_limit = last[3]; last_time = last[4]
            noticed = last[5]; evicted = last[6]; since = last[7]

            # A restart and CONFIG RESETSTAT reset the count.
            if (last_process != info["run_id"] || count < last_count) { last_count = 0; last_time = now - uptime }
            added = count - last_count
            # The first check has no saved count, so it cannot tell when the evictions happened. If Redis has free
            # memory and has been running for more than a day, assume that the evictions are old, and ignore them.
            if (previous == "" && !is_full && uptime > 86400) added = 0
            is_raised = previous != "" && limit > last_limit
            if (is_raised && !is_full) added = 0
            if (is_raised || now - noticed >= 300) evicted = 0
            if (added) { if (!evicted) since = last_time; evicted += added; noticed = now }

            if (evicted) print "symptom degraded redis evicts", evicted, int((now - since) / 60) + 1, int(limit / 1048576)
            printf "%s %s %s %s %.0f %.0f %.0f\n", info["run_id"], count, limit, now, noticed, evicted, since >sample
        }' && mv "$sample" "$redis_evictions_file"
}

print_redis_health() {
    find_redis_options
    key=$session_namespace:sessions:health:check
    reply=$(printf '%s\n' "hmset $key a b" "del $key" | query_redis_with_password "$redis_password_file" --user "$app_name" | head -n 1)
    case "$reply" in
    OK) echo "redis_accepts_writes yes" ;;
    READONLY*) [ "$replicas" != 0 ] || echo "symptom down redis refuses_writes READONLY" ;;
    MISCONF* | OOM* | NOREPLICAS* | NOPERM* | BUSY*) echo "symptom down redis refuses_writes ${reply%% *}" ;;
    *) echo "symptom down redis no_answer$(tail -n 20 "$redis_log" 2>/dev/null |
        grep -qE 'redis-check-aof|AOF loading aborted|Invalid AOF' && echo "_damaged $redis_log")" ;;
    esac
    [ -z "$reply" ] || print_evictions
}
