# shellcheck shell=sh
# For a limited time (`seconds`), forwards packets of existing connections to the load balancer that had the virtual
# address before. The rule recognizes such a packet because it has no SYN flag and matches only a listening socket
# on this host.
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
