# shellcheck shell=sh disable=SC2154
. features/firewall/scripts/parts/firewall.sh

roles="$roles firewall"

has_firewall() { [ -e "$firewall_rules" ]; }

print_firewall() { say "delete the firewall rules of $app_name, and the firewall if no other app uses it"; }

remove_firewall() {
    lock_firewall
    rm -f "$firewall_rules"
    update_firewall
    rmdir "${firewall_rules%/*}" "$(dirname "$firewall_table")" 2>/dev/null || true
    exec 7>&-
}
