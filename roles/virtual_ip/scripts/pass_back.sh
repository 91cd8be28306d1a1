# shellcheck shell=sh
# For some seconds, passes packets for the virtual address to its old holder if they belong to no connection of
# this host: the only socket that they match is the listening one.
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
