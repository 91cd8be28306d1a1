# shellcheck shell=sh disable=SC2154
# Prints the facts about Redis and Sentinel, and about an app server's way to them.

# Succeeds if the follower is enabled and running. While the app is stopped, the follower only has to be enabled. A
# follower that fails this check is left out of the facts, so that the next deploy starts it again.
follower_runs() {
    [ -e "$follower_unit_file" ] && systemctl is-enabled --quiet "$follower_unit" || return 1
    systemctl is-active --quiet "$follower_unit" || ! systemctl is-active --quiet "$unit"
}

print_redis_facts() {
    ! follower_runs || print_sum follower "$follower_program" "$follower_unit_file"
    [ -z "$plain_external_redis" ] ||
        timeout 10 getent ahosts "$plain_external_redis" | awk '$2 == "STREAM" { print "external_redis_address", $1 }'
    [ ! -e "$redis_damaged_file" ] || echo "warning repaired $redis_damaged_file"
    if [ -e "${redis_conf%/*}" ] || [ -e "$sysctl_of_redis" ]; then ask_agent queries.redis_facts; fi
}

print_redis_health() { ask_agent queries.redis_health; }
