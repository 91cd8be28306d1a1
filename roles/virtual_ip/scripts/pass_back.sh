# shellcheck shell=sh
# Runs on a load balancer that may be about to take over the virtual address. For a limited time (`seconds`), the host
# forwards the packets of existing connections to the previous holder of the address. The rule recognises such a packet
# by two properties: it has no SYN flag, and on this host it matches a listening socket but no connection.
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
