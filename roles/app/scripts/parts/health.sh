# shellcheck shell=sh disable=SC2154
# Tests each slot that has visitors.

print_slot_health() {
    [ "$slot_state" != empty ] && ! is_standby || return 0
    # The supervisor restarts a draining slot at the end of linger.
    [ "$slot_state" = active ] || [ ! -e "$slot_folder/suspended" ] || return 0
    # A GET may create a session, which would keep a draining slot alive.
    degree=degraded method=OPTIONS
    [ "$slot_state" != active ] || degree=down method=GET has_active_slot=yes
    url_of Readiness "$readiness"
    if [ "$(status_from_loopback "$url")" != 200 ]; then
        echo "symptom $degree app not_ready_$slot_state"
        return
    fi
    status=$(status_from_loopback "http://$url_address:$slot_port$health_page" "$method")
    case "$status" in 000 | 5??) echo "symptom $degree app slot_fails $slot_state $status" ;; esac
    # Those of an earlier revision don't count.
    crashes=$(count_crashes "$(stat -c %Z "$slot_files/release")")
    [ "$crashes" -lt 2 ] || echo "symptom degraded app crashes $slot_state $crashes"
}

print_app_health() {
    has_active_slot=''
    if has_earlier_format; then
        for_each_instance print_slot_health
    else
        for name in blue green; do
            use_slot "$name"
            print_slot_health
        done
    fi
    [ -n "$has_active_slot" ] || echo "symptom down app not_ready_active"
}
