# shellcheck shell=sh disable=SC2154
# Removes the timer that writes metrics.

remove_metrics() {
    systemctl disable --quiet --now "$metrics_unit.timer" 2>/dev/null || true
    systemctl stop "$metrics_unit" 2>/dev/null || true
    rm -f "$(sed -n 's/^metrics_file=//p' "$metrics_script")" \
        "$metrics_service_file" "$metrics_timer_file" "$metrics_script"
    systemctl daemon-reload
}
