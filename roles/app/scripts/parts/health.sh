# shellcheck shell=sh disable=SC2154
# Tests each slot that has visitors.

# From loopback, so that the supervisor doesn't take it for a visitor. Without the first header, Spring Security
# would create a session to continue the request after a login.
status_from_loopback() { # status_from_loopback URL [METHOD]: prints 000 if there is no answer
    case "$1" in "http://["*) from=::1 ;; *) from=127.0.0.1 ;; esac
    curl --noproxy '*' -sg -X "${2:-GET}" -o /dev/null -w '%{http_code}' --max-time 4 --interface "$from" \
        -H 'X-Requested-With: XMLHttpRequest' -H 'X-Forwarded-Proto: https' "$1" || true
}

count_crashes() { # count_crashes SINCE: how often systemd has restarted the slot, within ten minutes at most
    set -- "$1" "$(($(date +%s) - 600))"
    journalctl -q -o cat --since "@$(($1 > $2 ? $1 : $2))" "UNIT=$slot_unit" \
        MESSAGE_ID=5eb03494b6584870a536b337290809b3 2>/dev/null | wc -l
}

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
