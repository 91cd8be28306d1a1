# shellcheck shell=sh disable=SC2154
# The roles of several Redis hosts, and failover without data loss.

replicates() { [ -n "$replicates" ]; }

replication() { ask_redis info replication | tr -d '\r' | sed -n "s/^$1://p"; }

leads() { [ "$(replication role)" = master ]; }

leads_others() { replicates && leads && [ "$(replication connected_slaves)" != 0 ]; }

hears() { [ "$(replication master_link_status)" = up ]; }

# A primary requires a majority of replicas only once it has one: before that, it would reject all writes.
is_too_early() { # is_too_early DIRECTIVE
    [ "$1" = min-replicas-to-write ] && replicates && leads &&
        [ "$(replication connected_slaves)" -lt "$(desired "$1")" ]
}

seed_of_replication() {
    replicates || return 0
    printf '\nmasterauth %s' "$(cat "$sentinel_password_file")"
    [ "$address" = "$primary" ] || printf '\nreplicaof %s %s' "$primary" "$app_port"
}

knows_the_others() { [ "$(running masterauth)" = "$(cat "$sentinel_password_file" 2>/dev/null)" ]; }

plays_its_part() {
    if ! replicates; then
        leads
    elif leads; then
        knows_the_others &&
            [ "$(running min-replicas-to-write)" = "$(desired min-replicas-to-write)" ]
    else
        knows_the_others && hears
    fi
}

play_its_part() {
    if replicates; then
        knows_the_others || {
            printf 'CONFIG SET masterauth %s\nCONFIG REWRITE\n' "$(cat "$sentinel_password_file")" |
                ask_redis | sort -u | grep -qx OK
        }
        if [ -n "$is_newcomer" ] && [ "$address" != "$primary" ] && leads; then
            ask_redis replicaof "$primary" "$app_port" >/dev/null
            ask_redis config rewrite >/dev/null
        fi
        leads || await "$rewrite_timeout" hears || {
            say "Redis on $address did not follow $(replication master_host) within" \
                "$rewrite_timeout s; the last lines of its log:"
            tail -n 12 "$redis_log"
            return 1
        }
    elif ! leads; then
        # The replica with the lowest priority number takes over. Sentinel reads the numbers every ten
        # seconds.
        ask_redis config set replica-priority 1 >/dev/null
        hand_over "$address"
        printf 'CONFIG SET replica-priority 100\nCONFIG REWRITE\n' | ask_redis >/dev/null
    fi
}

hand_over() { # hand_over [ADDRESS]: makes that host the primary, or any other
    said=$(sh "$handover_script_file" "$@") || {
        say "$said: see session-cluster status, then deploy again"
        return 1
    }
}
