# shellcheck shell=sh disable=SC2034,SC2317
# Made by the deploy. Carries out one action of an adoption (session_cluster/adoption/actions.py). The action
# `guard` runs as a service: it brings the old site back if the run dies, and ends the old app's draining.
. engine/scripts/parts/common.sh
. engine/scripts/parts/reverting.sh
. engine/scripts/parts/live_run.sh
. lb/scripts/parts/nginx.sh
. app/scripts/parts/slots.sh
. app/scripts/parts/slot_changes.sh
. adoption/scripts/parts/old_apps.sh
. adoption/scripts/parts/old_changes.sh

guard() {
    place "$adopted/guard.sh" 0600 "$guard_script"
    place "$guard_unit_file" 0644 "$guard_unit_text"
    systemctl daemon-reload
    systemctl enable --quiet "$guard_unit"
    systemctl restart "$guard_unit"
}

do_begin() {
    install -d -m 0700 "$adopted"
    for port in $old_ports; do record_old "$port"; done
    echo "trial $lock_id" | place_input "$adopted/state" 0600
    guard
}

do_confirm() {
    grep -qsxF "trial $lock_id" "$adopted/state" ||
        { say "the host has brought the old site back, because this run was silent for too long" && return 1; }
    echo 'done' | place_input "$adopted/state" 0600
}

do_stop_old() { each_old stop_old; }

mark_draining() {
    disable_old "$1"
    [ -e "$adopted/$1/stopped" ] || : >"$adopted/$1/draining"
}

do_drain_old() {
    each_old mark_draining
    guard
}

do_start_old() {
    each_old start_old
    await "$readiness_timeout" each_old is_listening ||
        { say "the old app does not listen $readiness_timeout s after its start: see its log" && return 1; }
}

# The kit's own server block stays, for requests that are under way. Without the operator's, nobody reaches it.
do_restore_nginx() {
    [ -e "$adopted/nginx" ] || [ -e "$own_site_link" ] || return 0
    lock_nginx "$busy_timeout"
    keep "$own_site_link"
    rm -f "$own_site_link"
    for kept in $(find "$adopted/nginx" ! -type d 2>/dev/null || true); do
        path=${kept#"$adopted/nginx"}
        keep "$path"
        [ -e "$path" ] || [ -L "$path" ] || cp -pP "$kept" "$path"
    done
    if ! report=$(nginx -tq 2>&1); then
        put_back
        say "nginx rejects the old site's files, so the kit's stay: $report"
        return 1
    fi
    rm -f "$state/lb"
    systemctl reload-or-restart nginx
    rm -rf "$adopted/nginx"
    flock -u 8
}

has_requests() { [ -n "$(ss -Htn state established "sport = :$slot_port")" ]; }

do_stop_slots() {
    [ -e "$slots" ] || return 0
    for name in blue green; do
        use_slot "$name"
        await "$drain_timeout" eval '! has_requests' || true
        count_sessions
        [ "$slot_store" != sticky ] || say "sessions ${live:-unknown}"
        empty_slot
    done
}

do_end() { rm -f "$adopted/state"; }

is_on_trial() { grep -qs '^trial ' "$adopted/state"; }

is_abandoned() {
    is_on_trial && ! { holds "$(cut -d' ' -f2 "$adopted/state")" && has_live_run; }
}

go_back() {
    say "the run has ended before it confirmed the adoption: the old site comes back"
    # Without memory for both, the run has stopped the old app.
    [ -z "$(find "$adopted" -name stopped)" ] || do_stop_slots
    # A failure ends this service, and systemd starts it again.
    do_start_old
    do_restore_nginx
    # A load balancer on another host notices the end of the run by itself, perhaps later.
    if [ ! -e "$site_file" ] || [ "$lb_count" != 1 ]; then sleep "$silence_seconds"; fi
    do_stop_slots
    do_end
}

# The kernel reports each connection that ends, and nginx ends idle ones after a few seconds.
watch_old() {
    [ -e "$adopted/$1/draining" ] || return 0
    if [ ! -e "$work/$1" ]; then
        : >"$work/$1"
        # An app that nobody watches must not look idle.
        {
            stdbuf -oL ss -HEtn "sport = :$1" 2>/dev/null | while read -r _; do echo >"$work/$1"; done
            rm -f "$work/$1"
        } 9>&- &
    fi
    [ -z "$(ss -Htn state established "sport = :$1")" ] || echo >"$work/$1"
    if [ -n "$(find "$work/$1" ! -newermt "@$(($(now) - session_seconds))" 2>/dev/null)" ]; then
        say "the old app at port $1 has had no request for $session_seconds s, and stops"
        stop_old "$1"
    fi
}

do_guard() {
    trap 'exit 0' TERM
    exec 9<"$state/step"
    while is_on_trial || [ -n "$(find "$adopted" -name draining)" ]; do
        if flock -n 9; then
            if is_abandoned; then go_back; else each_old watch_old; fi
            flock -u 9
        fi
        sleep 2
    done
    systemctl disable --quiet "$guard_unit"
}

[ "$action" = guard ] || wait_for_other_runs "$state" "$busy_timeout"
"do_$action"
