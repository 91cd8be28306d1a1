# shellcheck shell=sh
# Installs the timer that writes metrics. Each line of `texts` has a file's path and its base64-encoded content. If
# `texts` is empty, the timer is removed.
. engine/scripts/parts/common.sh
. features/monitoring/scripts/parts/metrics.sh

wait_for_other_runs "$state" "$busy_timeout"
! has_metrics || remove_metrics
[ -n "$texts" ] || exit 0
printf '%s\n' "$texts" | while read -r path text; do
    place_decoded "$path" 0644 "$text"
done
systemctl daemon-reload
systemctl start --no-block "$metrics_unit"
systemctl enable --quiet --now "$metrics_unit.timer"
