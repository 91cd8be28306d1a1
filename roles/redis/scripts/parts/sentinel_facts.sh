# shellcheck shell=sh disable=SC2154
# Reports a Redis host's Sentinel, and the service with which an app server follows it.

print_sentinel() {
    # Debian's own file has a port too, but the kit doesn't use it.
    sed -n 's/^\(tls-\)*port \([1-9]\)/sentinel_listens \2/p' "$sentinel_conf"
    # shellcheck disable=SC2046
    primary=$(REDISCLI_AUTH=$(cat "$redis_admin_password_file") timeout 2 "$redis_cli" $(sentinel_options) \
        sentinel get-master-addr-by-name "$redis_group" 2>/dev/null | head -n 1)
    echo "sentinel_primary ${primary:--}"
}

# A follower that was stopped by hand doesn't count.
follower_runs() {
    follower=${follower_unit_file##*/}
    [ -e "$follower_unit_file" ] && systemctl is-enabled --quiet "$follower" || return 1
    systemctl is-active --quiet "$follower" || ! systemctl is-active --quiet "$unit"
}

print_sentinel_facts() {
    [ ! -e "$sentinel_password_file" ] || print_sentinel
    ! follower_runs || print_sum follower "$follower_script_file" "$follower_unit_file"
}
