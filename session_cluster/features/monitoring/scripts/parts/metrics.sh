# shellcheck shell=sh disable=SC2154
# Finds and removes the timer that writes metrics.

has_metrics() { [ -e "$metrics_script" ]; }

remove_metrics() {
    systemctl disable --quiet --now "$metrics_unit.timer" 2>/dev/null || true
    systemctl stop "$metrics_unit" 2>/dev/null || true
    rm -f "$(sed -n 's/^metrics_file=//p' "$metrics_script")" \
        "$metrics_service_file" "$metrics_timer_file" "$metrics_script"
    systemctl daemon-reload
}
