# shellcheck shell=sh disable=SC2154
if [ -e "$metrics_script" ]; then
    systemctl is-active --quiet "$metrics_unit.timer" || echo "metrics stopped"
    print_sum metrics "$metrics_script" "$metrics_service_file" "$metrics_timer_file"
fi
