# shellcheck shell=sh disable=SC2154
# Prints facts about a host's listening sockets and firewalls. A single call of ss serves all socket facts, because ss
# is slow: it searches all processes for the sockets' owners.

# Prints the processes that listen on the TCP ports in the variable `ports`, and the ports of sshd.
#
# If the argument COUNTS is not empty, this also prints every listening socket, for sockets.py to parse.
#
# The variable `earlier` lists the UDP sockets that were open when the calling script began. Sockets in that list are
# labelled "old", and the rest "new". A new UDP socket probably belongs to a short-lived client rather than a service.
print_listeners() { # print_listeners COUNTS
    ss -Hltunwp | awk -v ports=" $ports " -v counts="$1" '
        # Returns the systemd unit of a process: the first part of its cgroup path that ends in .service or .scope, or
        # "-" if there is none. Reads /proc directly, because calling ps would be much slower.
        function unit_of(process, file, line, group, last, place) {
            file = "/proc/" process "/cgroup"
            close(file)
            while ((getline line < file) > 0) {
                last = line ~ /^(0:|[0-9]+:name=systemd):/ ? split(line, group, "/") : 0
                for (place = 2; place <= last; place++)
                    if (group[place] ~ /[.](service|scope)$/) return group[place]
            }
            return "-"
        }
        function print_holder(port, process, name) {
            # Print nothing if the process has exited since ss listed it.
            if (!(process in holder) && (getline name < ("/proc/" process "/comm")) > 0)
                holder[process] = unit_of(process) " " name
            if (process in holder) print "listener", port, holder[process]
        }
        BEGIN { getline range < "/proc/sys/net/ipv4/ip_local_port_range"; split(range, own) }
        { port = $5; sub(/.*:/, "", port); sockets = $0 }
        $1 == "tcp" && index(ports, " " port " ") {
            while (match(sockets, /pid=[0-9]+/)) {
                print_holder(port, substr(sockets, RSTART + 4, RLENGTH - 4))
                sockets = substr(sockets, RSTART + RLENGTH)
            }
        }
        $1 == "tcp" && /users:\(\("sshd"/ { print "ssh_port", port }
        counts {
            owner = match($0, /pid=[0-9]+,/) ? substr($0, RSTART + 4, RLENGTH - 5) : 0
            is_old = index(ENVIRON["earlier"], " " $5 " ") && index(ENVIRON["earlier"], "pid=" owner ",")
            split($0, part, "\"")
            print "socket", $1, $2, $5, own[1] "-" own[2], (is_old ? "old" : "new"), unit_of(owner), part[2]
        }'
}

# Prints the IP protocols of IPsec and other tunnels. The kernel handles them, so they have no listening process.
print_tunnels() {
    ip xfrm state 2>/dev/null | awk '$1 == "proto" { print "tunnel ip/" ($2 == "ah" ? 51 : 50) " IPsec" }'
    ip -o -d link show up 2>/dev/null | awk '
        / (ip6)?gre(tap)? remote / { print "tunnel ip/47 a tunnel" }
        / ipip (ipip )?remote / { print "tunnel ip/4 a tunnel" }
        / sit (ip6ip )?remote / { print "tunnel ip/41 a tunnel" }'
}

print_sockets() {
    # List all sockets only if the kit's firewall is wanted but not yet installed. The kit uses the list to report which
    # services the new firewall would block.
    counts=yes
    [ ! -e "$firewall_table" ] && [ "$firewall" != off ] || counts=
    {
        print_listeners "$counts"
        [ -z "$counts" ] || print_tunnels
        print_container_rules
        # Also print the port of the kit's SSH connection. With socket activation, systemd listens instead of sshd, so
        # print_listeners may miss that port.
        print_ssh
    } | sort -u -V
}

# The following functions inspect the kit's firewall, and detect other firewalls.

is_firewall_loaded() {
    systemctl is-enabled --quiet "$firewall_unit" &&
        [ "$(nft -s list table inet session_cluster 2>/dev/null | sha256sum)" = \
            "$(cat "$firewall_note" 2>/dev/null)" ]
}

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
#   asks     the app enables the firewall
#   allows   the app has a file with firewall rules, but doesn't enable the firewall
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

print_firewall() {
    print_other_apps
    [ ! -e "$firewall_rules" ] || sed 's/^/firewall_rule /' "$firewall_rules"
    if [ -e "$firewall_table" ]; then
        print_sum firewall_files "$firewall_table" "$firewall_loader" "$firewall_unit_file" \
            "$firewall_hook_file"
        ! is_firewall_loaded || echo "firewall_loaded yes"
    elif [ "$firewall" != off ]; then
        print_other_firewalls
    fi
}
