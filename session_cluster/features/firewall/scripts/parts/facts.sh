# shellcheck shell=sh disable=SC2154
# Prints facts about a host's firewalls, and about the traffic that a new firewall would block.
. features/firewall/scripts/parts/loaded.sh

# Prints the IP protocols of IPsec and other tunnels. The kernel handles them, so they have no listening process.
print_tunnels() {
    ip xfrm state 2>/dev/null | awk '$1 == "proto" { print "tunnel ip/" ($2 == "ah" ? 51 : 50) " IPsec" }'
    ip -o -d link show up 2>/dev/null | awk '
        / (ip6)?gre(tap)? remote / { print "tunnel ip/47 a tunnel" }
        / ipip (ipip )?remote / { print "tunnel ip/4 a tunnel" }
        / sit (ip6ip )?remote / { print "tunnel ip/41 a tunnel" }'
}

# The following functions inspect the kit's firewall, and detect other firewalls.

# Detects another firewall that filters incoming packets, and prints the command for listing that firewall's rules. NAT
# tables, such as Docker's, don't count as a firewall. Neither do address bans by fail2ban, CrowdSec or sshguard.
print_other_firewalls() {
    nft list ruleset 2>/dev/null | awk '
        $1 == "table" { table = $2 " " $3 }
        $1 == "chain" { filters = 0; next }
        /type filter hook input/ { filters = 1; if (!/policy drop/) next }
        $1 == "}" { filters = 0 }
        /saddr @[^ ]+ .*(drop|reject)/ || /jump f2b-/ { next }
        filters && table != "inet session_cluster" { print "other_firewall nft list table " table; exit }'
    # nft doesn't list the tables of iptables-legacy.
    if [ -s /proc/net/ip_tables_names ] || ! command -v nft >/dev/null; then
        { iptables-legacy-save || iptables-save; } 2>/dev/null |
            grep -v -e '-j f2b-' -e '--match-set .* -j DROP' | grep -q '^-A INPUT\|^:INPUT DROP' && echo "other_firewall iptables -S INPUT"
    fi
}

# Prints a line `other_app NAME STATE` for each other app that the kit has deployed on this host. STATE is one of:
#   asks     the app enables the general firewall
#   closes   the app only closes its own ports
#   allows   the app has a file with firewall rules, but closes nothing
#   unknown  the app has no such file
print_other_apps() {
    for folder in "${state%/*}"/*/; do
        other_app=${folder%/}
        other_app=${other_app##*/}
        [ "$other_app" != "$app_name" ] || continue
        rules=${firewall_rules%/*}/$other_app.nft
        if [ -e "$rules" ]; then
            if grep -q '^# Asked for by ' "$rules"; then
                echo "other_app $other_app asks"
            elif grep -q '^add chain inet session_cluster closed' "$rules"; then
                echo "other_app $other_app closes"
            else
                echo "other_app $other_app allows"
            fi
        elif resolve_app_path "$another_environment_file" "$other_app" && [ -e "$place" ] ||
            { resolve_app_path "$another_site_link" "$other_app" && [ -e "$place" ]; } ||
            [ -e "${redis_password_file%/*}/$other_app.password" ]; then
            echo "other_app $other_app unknown"
        fi
    done
}

print_other_apps
[ ! -e "$firewall_rules" ] || sed 's/^/firewall_rule /' "$firewall_rules"
[ ! -e "$port_filter_table" ] ||
    print_sum port_filter_files "$port_filter_table" "$firewall_loader" "$firewall_unit_file" "$firewall_hook_file"
if [ -e "$firewall_loader" ] && is_firewall_loaded; then
    echo "firewall_loaded yes"
fi
# shellcheck disable=SC2086
[ -z "$private_targets" ] || printf 'route get %s\n' $private_targets | ip -o -force -batch - 2>/dev/null |
    sed -n 's/^\(local \)*\([0-9a-f.:]*\) .* src \([0-9a-f.:]*\).*/sender \2 \3/p'
if [ -e "$firewall_table" ]; then
    print_sum firewall_files "$firewall_table"
elif [ "$firewall" != off ]; then
    print_other_firewalls
    print_tunnels | sort -u -V
    # shellcheck disable=SC2034 # for print_sockets
    lists_all_sockets=yes
fi
