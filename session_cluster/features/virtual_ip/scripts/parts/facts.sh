# shellcheck shell=sh disable=SC2154
# Prints the facts about keepalived and its virtual addresses, which session_cluster/features/virtual_ip/facts.py parses.

apps_with() { # apps_with ADDRESS
    grep -lF "# Virtual address: $1 at " "${site_link%/*}"/* 2>/dev/null | while read -r other; do
        printf ' %s' "$(basename "$other")"
    done
}

# Prints the MAC address of another host that has the virtual address. The neighbour table lists only hosts that
# were contacted, so the function sends a packet first.
print_other_address_holder() {
    [ -z "$(ip -o address show to "$virtual_ip")" ] || return 0
    ip neighbour flush to "$virtual_ip"
    attempts=0
    while [ "$attempts" -lt 10 ]; do
        bash -c "echo >/dev/udp/$virtual_ip/9" 2>/dev/null || return 0
        found=$(ip neighbour show to "$virtual_ip" | sed -n 's/.* lladdr \([^ ]*\).*/\1/p')
        if [ -n "$found" ]; then
            echo "virtual_ip_answers $found"
            return
        fi
        attempts=$((attempts + 1))
        sleep 0.05
    done
}

print_keepalived() {
    [ -z "$virtual_ip" ] || print_other_address_holder
    [ -s "$keepalived_conf" ] || return 0
    if grep -q '^# Made by the deploy' "$keepalived_conf"; then
        print_sum keepalived_conf "$keepalived_conf"
    elif grep -q "^include $keepalived_folder/" "$keepalived_conf"; then
        echo "keepalived_conf joined"
    else
        echo "keepalived_conf others"
    fi
    for file in $keepalived_files; do
        [ ! -e "$file" ] || print_sum keepalived_file "$file"
    done
    for file in "$keepalived_folder"/*.conf; do
        [ -e "$file" ] || continue
        address=${file##*/}
        address=${address%.conf}
        number=$(sed -n 's/^ *virtual_router_id //p' "$file")
        echo "virtual_address $address $number$(apps_with "$address")"
    done
    # A deploy must confirm each change to keepalived, or a timer reverts the change (see virtual_ip.sh). The folder
    # virtual_ip_trial marks a change that still awaits confirmation, for example after an interrupted deploy. While
    # the folder exists, report keepalived as not running, so that the next deploy applies the change again.
    if [ ! -e "$virtual_ip_trial" ] && systemctl is-enabled --quiet keepalived 2>/dev/null &&
        systemctl is-active --quiet keepalived; then
        echo "keepalived runs"
    fi
}

print_keepalived
