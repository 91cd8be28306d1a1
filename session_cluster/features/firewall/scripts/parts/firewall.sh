# shellcheck shell=sh disable=SC2154
# Functions that lock and reload the firewall. All apps on a host share the firewall, which remains installed as
# long as at least one app enables it.

# Takes the lock that serializes the firewall changes of all apps, and then waits up to a minute for any earlier trial
# to end. A trial is a firewall change that the host reverts unless the kit confirms that SSH still works.
lock_firewall() {
    mkdir -p "${firewall_note%/*}"
    exec 7>"${firewall_note%/*}/step"
    flock -w "$busy_timeout" 7
    checks=0
    while [ -e "$firewall_trial" ] || [ -e "$firewall_trial.over" ]; do
        checks=$((checks + 1))
        [ "$checks" -lt 300 ] || break
        sleep 0.2
    done
}

is_general_firewall_used() { grep -qs '^# Asked for by ' "${firewall_rules%/*}"/*.nft; }

is_firewall_used() {
    is_general_firewall_used || grep -qs '^add chain inet session_cluster closed' "${firewall_rules%/*}"/*.nft
}

# Loads the apps' current rules, and removes the parts that no app uses. Open connections stay open.
update_firewall() {
    [ -e "$firewall_loader" ] || return 0
    if is_firewall_used; then
        is_general_firewall_used || rm -f "$firewall_table"
        systemctl reload-or-restart "$firewall_unit" && return
        say "The firewall rules could not be loaded: $(journalctl --no-pager --output=cat --lines=3 _SYSTEMD_UNIT="$firewall_unit")"
        say 'If the kernel lacks nftables, close the ports of the app and of Redis in another way, and set firewall = "off".'
        return 1
    fi
    systemctl disable --quiet --now "$firewall_unit"
    rm -f "$firewall_table" "$port_filter_table" "$firewall_loader" "$firewall_unit_file" \
        "$firewall_hook_file" "$firewall_note"
    systemctl daemon-reload
}
