# shellcheck shell=sh
# Keeps existing connections alive while the virtual address moves to another load balancer.
#
# Runs on each load balancer that may take over the address. The new holder of the address doesn't know the existing
# connections, and would reset them. So for a limited time (`seconds`), an nftables rule forwards their packets to the
# previous holder.
#
# The rule recognises these packets by two conditions:
# - The packet has no SYN flag, so it belongs to an existing connection.
# - That connection is unknown on this host. The socket lookup finds only the listening socket (`socket wildcard 1`).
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
