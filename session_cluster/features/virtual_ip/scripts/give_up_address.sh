# shellcheck shell=sh
# Lets another load balancer take the virtual address, and drains this host's open connections (see moving.py).
. engine/scripts/parts/common.sh

connections() {
    ss -Htn state established state fin-wait-1 state close-wait state last-ack src "[$virtual_ip]" | wc -l
}
is_idle() { [ "$(connections)" = 0 ]; }

# Succeeds once another load balancer has taken the address and announced it to the network (gratuitous ARP, for IPv4).
# The new holder's keepalived makes that announcement between its first and second VRRP advertisement. So this function
# checks that the nftables counter (created below) has seen at least two advertisements.
is_taken_over() { nft list table inet session_cluster_adverts | grep -qE 'packets ([2-9]|[0-9]{2})'; }

clean_up() {
    nft delete table inet session_cluster_adverts 2>/dev/null || true
    ip address del "$virtual_ip" dev lo 2>/dev/null || true
    nft delete table arp session_cluster_move 2>/dev/null || true
    rm -rf "$work"
}

wait_for_other_runs "$state" "$busy_timeout"
trap clean_up EXIT
# This host keeps the virtual address while its connections drain. Any ARP packet sent from that address would draw
# traffic back from the new holder. So drop such ARP replies, and send ARP requests from this host's own address.
[ "$family" = ip6 ] || nft -f - <<END
table arp session_cluster_move {
    chain output {
        type filter hook output priority filter;
        arp saddr ip $virtual_ip arp operation reply drop
        arp saddr ip $virtual_ip arp saddr ip set $old_holder
    }
}
END
# Counts the incoming VRRP advertisements (IP protocol 112) for the address, which only the address's holder sends. The
# rule looks for the address at bit 64, after the 8-byte VRRP header.
nft -f - <<END
table inet session_cluster_adverts
delete table inet session_cluster_adverts
table inet session_cluster_adverts {
    chain prerouting {
        type filter hook prerouting priority raw;
        meta l4proto 112 @th,64,$address_bits $address_in_hex counter
    }
}
END
# keepalived removes the address when it stops. Keep the address on loopback, so that open connections still work.
ip address replace "$virtual_ip" dev lo
systemctl stop keepalived
# Wait before draining, because this host gets new connections until another load balancer has announced the address.
await "$takeover_seconds" is_taken_over || say "no load balancer has announced the address within $takeover_seconds s"
# A reload makes nginx close its idle keepalive connections.
systemctl reload nginx
await "$drain_timeout" is_idle || say "cut $(connections) connections that were open after $drain_timeout s (drain_timeout)"
say "has given up the virtual address"
