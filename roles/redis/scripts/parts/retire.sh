# shellcheck shell=sh disable=SC2154
# Removes an app from a Redis host. Redis itself is removed too, unless another app has a Redis user or another remote
# client is connected.

. redis/scripts/parts/sentinel_host.sh

has_redis() {
    is_marked "$redis_conf" "$redis_settings" || return 1
    [ -e "$redis_password_file" ] || grep -qs "^user $app_name " "$redis_users"
}

ask_own_redis() {
    redis_port=$(cat "$redis_settings" "$redis_conf" 2>/dev/null | sed -n '/^port / { s///p; q; }')
    # shellcheck disable=SC2046
    REDISCLI_AUTH=$(cat "$redis_admin_password_file" 2>/dev/null) \
        timeout 5 "$redis_cli" $(redis_options "${redis_port:-6379}") "$@" 2>/dev/null
}

# Prints the user and the address of each client on another host; local clients don't count.
clients() {
    ask_own_redis client list | awk '{
        for (i = 1; i <= NF; i++) {
            at = index($i, "=")
            field[substr($i, 1, at - 1)] = substr($i, at + 1)
        }
        sub(/:[0-9]*$/, "", field["addr"])
        sub(/:[0-9]*$/, "", field["laddr"])
        if (field["addr"] != field["laddr"]) print field["user"], field["addr"]
    }' | sort -u
}

other_users() {
    grep -s "^user " "$redis_users" | grep -v "^user \(default\|$app_name\|$sentinel_user\) "
}

# Succeeds if another app has a Redis user, or if a remote client other than this app is connected. Connections between
# the Redis hosts are ignored. In CLIENT LIST, these connections have either Sentinel's user name or "(superuser)". The
# latter marks a replica's connection to its primary.
is_shared() {
    other_users | grep -q . ||
        clients | grep -qv "^\($app_name\|$sentinel_user\|(superuser)\) "
}

print_redis() {
    clients | sed -n "s/^$app_name //p" | while read -r address; do
        say "serves Redis: $address stores sessions of $app_name there"
    done
    if is_shared; then
        say "delete the Redis user $app_name and its password"
    else
        say "delete Redis with its users and their passwords"
    fi
}

remove_user() { # remove_user USERS_FILE
    place "$1.retired" 0640 "$(grep -v "^user $app_name " "$1")
"
    chown "$redis_account:$redis_account" "$1.retired"
    mv "$1.retired" "$1"
}

remove_redis() {
    # Take the lock for changes to Redis, because another app's deploy may be changing Redis right now.
    mkdir -p "$redis_state"
    exec 8>"$redis_state/step"
    flock -w "$busy_timeout" 8
    if is_shared; then
        remove_user "$redis_users"
        if systemctl is-active --quiet "$redis_server"; then
            ask_own_redis acl deluser "$app_name" >/dev/null || {
                say "Redis did not delete the user $app_name: check $redis_admin_password_file"
                exit 1
            }
        fi
        cat "$redis_settings" "$redis_users" | sha256sum >"$redis_loaded"
        rm -f "$redis_tls/apps/$app_name"
        if [ -e "$sentinel_users_file" ]; then
            remove_user "$sentinel_users_file"
            delete_app_user_in_sentinel
        fi
    else
        systemctl disable --quiet --now "$redis_service_unit" 2>/dev/null || true
        # Stop Redis before Sentinel, because a stopping primary needs Sentinel to fail over to a replica.
        systemctl disable --quiet --now "$redis_server"
        [ ! -e "$sentinel_password_file" ] || systemctl disable --quiet --now "$sentinel_service"
        redis_data=$(cat "$redis_settings" "$redis_conf" 2>/dev/null | sed -n '/^dir / { s///p; q; }')
        # shellcheck disable=SC2086
        rm -rf "$redis_users" "$redis_admin_password_file"* "$redis_loaded" "$redis_unit_options" \
            "$redis_settings" "$redis_evictions_file" $redis_service_files $earlier_redis_paths "${failover_pipe%/*}"
        delete_sentinel_files
        systemctl disable --quiet --now "$redis_renewal.timer" 2>/dev/null || true
        # shellcheck disable=SC2086
        rm -rf $redis_tls_files "$redis_tls"
        # redis.conf remains on the host, so remove the replication password from it.
        [ ! -e "$redis_conf" ] || sed -i '/^masterauth /d' "$redis_conf"
        rmdir "$(dirname "$redis_unit_options")" 2>/dev/null || true
        systemctl daemon-reload
        [ ! -e "${redis_data:-$redis_data_folder}" ] || say "left ${redis_data:-$redis_data_folder}"
    fi
    rm -f "$redis_password_file"*
    exec 8>&-
}
