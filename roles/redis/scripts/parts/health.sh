# shellcheck shell=sh disable=SC2154
# Tests whether Redis accepts the app's writes; of several hosts, only the primary must.

print_redis_health() {
    find_redis_options
    key=$session_namespace:sessions:health:check
    reply=$(printf '%s\n' "hmset $key a b" "del $key" | ask_redis_for "$redis_password_file" --user "$app_name" | head -n 1)
    case "$reply" in
    OK) echo "redis_accepts_writes yes" ;;
    READONLY*) [ "$replicas" != 0 ] || echo "symptom down redis refuses_writes READONLY" ;;
    MISCONF* | OOM* | NOREPLICAS* | NOPERM* | BUSY*) echo "symptom down redis refuses_writes ${reply%% *}" ;;
    *) echo "symptom down redis no_answer$(tail -n 20 "$redis_log" 2>/dev/null |
        grep -qE 'redis-check-aof|AOF loading aborted|Invalid AOF' && echo "_damaged $redis_log")" ;;
    esac
}
