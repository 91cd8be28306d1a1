# shellcheck shell=sh
# Lets another load balancer take the virtual address, and finishes the open connections (moving.py).
. engine/scripts/parts/common.sh

connections() {
    ss -Htn state established state fin-wait-1 state close-wait state last-ack src "[$virtual_ip]" | wc -l
}
is_idle() { [ "$(connections)" = 0 ]; }

clean_up() {
    ip address del "$virtual_ip" dev lo 2>/dev/null || true
    nft delete table arp session_cluster_move 2>/dev/null || true
    rm -rf "$work"
}

wait_for_other_runs "$state" "$busy_timeout"
trap clean_up EXIT
# With IPv4, Linux would also announce an address of its loopback interface.
[ "$family" = ip6 ] || nft -f - <<END
table arp session_cluster_move {
    chain output {
        type filter hook output priority filter;
        arp saddr ip $virtual_ip arp operation reply drop
        arp saddr ip $virtual_ip arp saddr ip set $old_holder
    }
}
END
ip address replace "$virtual_ip" dev lo
systemctl stop keepalived
# New connections arrive until the other one has announced the address, which takes a few seconds if its keepalived
# has only just started.
sleep 4
# The old workers close idle connections.
systemctl reload nginx
await "$drain_timeout" is_idle || say "cut $(connections) connections that were open after $drain_timeout s (drain_timeout)"
say "has given up the virtual address"
