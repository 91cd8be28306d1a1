# shellcheck shell=sh disable=SC2154
# Prints facts about Sentinel on a Redis host, and about the follower on an app server. The follower is the service that
# closes the app's connections to a former primary.

print_sentinel() {
    # Print the port that is in use. With TLS, the file has "port 0" and a tls-port line.
    sed -n 's/^\(tls-\)*port \([1-9]\)/sentinel_listens \2/p' "$sentinel_conf"
    # shellcheck disable=SC2046
    primary=$(REDISCLI_AUTH=$(cat "$redis_admin_password_file") timeout 2 "$redis_cli" $(sentinel_options) \
        sentinel get-master-addr-by-name "$redis_group" 2>/dev/null | head -n 1)
    echo "sentinel_primary ${primary:--}"
}

# Succeeds if the follower is enabled and running. While the app is stopped, the follower only has to be enabled. A
# follower that fails this check is left out of the facts, so that the next deploy starts it again.
follower_runs() {
    follower=${follower_unit_file##*/}
    [ -e "$follower_unit_file" ] && systemctl is-enabled --quiet "$follower" || return 1
    systemctl is-active --quiet "$follower" || ! systemctl is-active --quiet "$unit"
}

print_sentinel_facts() {
    [ ! -e "$sentinel_password_file" ] || print_sentinel
    ! follower_runs || print_sum follower "$follower_script_file" "$follower_unit_file"
}
