# shellcheck shell=sh disable=SC2154
# Functions of redis.sh that configure replication between the Redis hosts, and fail over without losing writes.

replicates() { [ -n "$replicates" ]; }

replication_info() { ask_redis info replication | tr -d '\r' | sed -n "s/^$1://p"; }

is_primary() { [ "$(replication_info role)" = master ]; }

has_replicas() { replicates && is_primary && [ "$(replication_info connected_slaves)" != 0 ]; }

link_is_up() { [ "$(replication_info master_link_status)" = up ]; }

# Succeeds if a change to the Redis directive DIRECTIVE must be postponed until more replicas have connected. This only
# applies to min-replicas-to-write. A value above the number of connected replicas would make the primary reject all
# writes.
must_wait_for_replicas() { # must_wait_for_replicas DIRECTIVE
    [ "$1" = min-replicas-to-write ] && replicates && is_primary &&
        [ "$(replication_info connected_slaves)" -lt "$(desired_value "$1")" ]
}

replication_seed() {
    replicates || return 0
    printf '\nmasterauth %s' "$(cat "$sentinel_password_file")"
    [ "$address" = "$primary" ] || printf '\nreplicaof %s %s' "$primary" "$app_port"
}

has_masterauth() { [ "$(running_value masterauth)" = "$(cat "$sentinel_password_file" 2>/dev/null)" ]; }

replication_is_current() {
    if ! replicates; then
        is_primary
    elif is_primary; then
        has_masterauth &&
            [ "$(running_value min-replicas-to-write)" = "$(desired_value min-replicas-to-write)" ]
    else
        has_masterauth && link_is_up
    fi
}

configure_replication() {
    if replicates; then
        has_masterauth || {
            printf 'CONFIG SET masterauth %s\nCONFIG REWRITE\n' "$(cat "$sentinel_password_file")" |
                ask_redis | sort -u | grep -qx OK
        }
        if [ -n "$is_newcomer" ] && [ "$address" != "$primary" ] && is_primary; then
            ask_redis replicaof "$primary" "$app_port" >/dev/null
            ask_redis config rewrite >/dev/null
        fi
        is_primary || await "$rewrite_timeout" link_is_up || {
            say "Redis on $address did not start replicating from $(replication_info master_host) within" \
                "$rewrite_timeout s; the last lines of its log:"
            tail -n 12 "$redis_log"
            return 1
        }
    elif ! is_primary; then
        # This replica is the only Redis host left in the inventory, so it must become the primary. Sentinel promotes
        # the replica with the smallest positive replica-priority, so set that value to 1. hand_over waits until
        # Sentinel has read the new value, which can take ten seconds.
        ask_redis config set replica-priority 1 >/dev/null
        hand_over "$address"
        printf 'CONFIG SET replica-priority 100\nCONFIG REWRITE\n' | ask_redis >/dev/null
    fi
}

hand_over() { # hand_over [ADDRESS]: fails over to the replica at ADDRESS, or by default to any replica
    said=$(sh "$handover_script_file" "$@") || {
        say "$said: see session-cluster status, then deploy again"
        return 1
    }
}
