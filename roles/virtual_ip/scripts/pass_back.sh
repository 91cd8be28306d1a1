# shellcheck shell=sh
# Keeps existing connections alive while the virtual address moves to another load balancer.
#
# Runs on each load balancer that may take over the address. For a limited time (`seconds`), an nftables rule forwards
# the packets of existing connections to the previous holder of the address. A packet is forwarded if it has no SYN flag
# and matches only a listening socket on this host. Without the rule, this host would reset the connection.
. engine/scripts/parts/common.sh

wait_for_other_runs "$state" "$busy_timeout"
table="$family session_cluster_move"
systemctl stop session-cluster-move.timer 2>/dev/null || true
# shellcheck disable=SC2086
systemd-run --quiet --collect --unit=session-cluster-move --on-active="$seconds" --timer-property=AccuracySec=1s \
    nft delete table $table
nft -f - <<END
table $table
delete table $table
table $table {
    chain prerouting {
        type filter hook prerouting priority raw;
        $family daddr $virtual_ip tcp flags & syn == 0 socket wildcard 1 dup to $old_holder drop
    }
}
END
