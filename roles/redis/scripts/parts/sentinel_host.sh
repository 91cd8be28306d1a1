# shellcheck shell=sh disable=SC2154
# Functions for the Sentinel of this host.

sentinel_options() { # prints the redis-cli options for this host's Sentinel; redis_cli.sh explains the TLS options
    tr -d '"' <"$sentinel_conf" 2>/dev/null | awk '
        $1 == "tls-cert-file" { tls = "--tls --insecure --cacert " $2 " " }
        ($1 == "port" || $1 == "tls-port") && $2 != 0 { port = "-p " $2 }
        END { print tls port }'
}

# Deletes the app's ACL user from the running Sentinel, when the app is being removed from this host.
delete_app_user_in_sentinel() {
    # shellcheck disable=SC2046
    REDISCLI_AUTH=$(cat "$redis_admin_password_file") \
        timeout 5 "$redis_cli" $(sentinel_options) acl deluser "$app_name" >/dev/null 2>&1 || true
}

# Deletes a removed Sentinel's files, including its passwords.
delete_sentinel_files() {
    # Keep the configuration of a Sentinel that the kit didn't set up.
    if [ ! -e "$sentinel_conf" ] || is_marked "$sentinel_conf"; then
        rm -f "$sentinel_conf" "$sentinel_users_file"
    fi
    rm -f "$sentinel_password_file"* "$sentinel_unit_options_file" "$sentinel_script_file" \
        "$alone_script_file" "$handover_script_file"
    rmdir "$(dirname "$sentinel_unit_options_file")" 2>/dev/null || true
}
