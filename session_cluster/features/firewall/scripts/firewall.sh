# shellcheck shell=sh
# Installs an app's firewall rules.
#   action=open  installs the rules at once. Used for changes that can't lock anyone out, because they don't
#                restrict SSH any further.
#   action=try   loads the general firewall with the rules on trial. The kit must confirm the change through a new SSH
#                connection within trial_seconds, or the host reverts the change.
. engine/scripts/parts/common.sh
. engine/scripts/parts/reverting.sh
. features/firewall/scripts/parts/firewall.sh

# Prints the complete new ruleset: the shared table, the other apps' rules, and this app's new rules.
whole_table() {
    printf '%s' "$table_text" | grep -v '^include '
    find "${firewall_rules%/*}" -name '*.nft' ! -path "$firewall_rules" -exec cat {} + \
        2>/dev/null || true
    printf '%s' "$rules"
}

wait_for_other_runs "$state" "$busy_timeout"
lock_firewall
if [ "$action" = open ]; then
    if [ -n "$rules" ]; then
        place "$firewall_rules" 0644 "$rules"
    else
        rm -f "$firewall_rules"
    fi
    if is_firewall_used; then
        place "$port_filter_table" 0644 "$port_filter_text"
        place "$firewall_loader" 0644 "$loader_text"
        place "$firewall_unit_file" 0644 "$unit_text"
        place "$firewall_hook_file" 0644 "$hook_text"
        systemctl daemon-reload
        systemctl enable --quiet "$firewall_unit"
    fi
    update_firewall
    exit 0
fi

whole_table >"$work/firewall.nft"
nft -c -f "$work/firewall.nft"
begin_trial "$trial" "$trial_seconds" \
    "sh $firewall_loader || nft delete table inet session_cluster" \
    "set -e
    cd $trial.over
    install -D -m 0644 rules $firewall_rules
    install -D -m 0644 table $firewall_table
    install -D -m 0644 port-filter $port_filter_table
    install -D -m 0644 loader $firewall_loader
    install -D -m 0644 unit $firewall_unit_file
    install -D -m 0644 hook $firewall_hook_file
    systemctl daemon-reload
    systemctl enable --quiet $firewall_unit
    systemctl reload-or-restart $firewall_unit"
place "$trial/rules" 0644 "$rules"
place "$trial/table" 0644 "$table_text"
place "$trial/port-filter" 0644 "$port_filter_text"
place "$trial/loader" 0644 "$loader_text"
place "$trial/unit" 0644 "$unit_text"
place "$trial/hook" 0644 "$hook_text"
nft -f "$work/firewall.nft"
