# shellcheck shell=sh disable=SC2034
# Made by the deploy. Does what can't wait for the next run, and ends when nothing is left to watch.
. engine/scripts/parts/common.sh
. app/scripts/parts/slots.sh
. app/scripts/parts/slot_changes.sh
. app/scripts/parts/actuator.sh
. app/scripts/parts/readiness.sh
. engine/scripts/parts/live_run.sh
trap 'exit 0' TERM

is_abandoned() {
    owner=$(cat "$slot_folder/suspended" 2>/dev/null) && ! { holds "$owner" && has_live_run; }
}

note_lost() { # note_lost NUMBER
    [ "$1" != 0 ] || return 0
    say "$slot: sessions lost: $1"
    echo "$1" >"$slot_folder/lost"
}

revert() {
    say "$slot returns to its checked revision: $1"
    revert_slot || say "$slot: $failure"
    ! count_lost || note_lost "$lost"
}

# The kernel reports each connection that ends. The kit's own come from loopback.
watch_requests() {
    [ ! -e "$work/$slot" ] || return 0
    : >"$work/$slot"
    {
        stdbuf -oL ss -HEtn "sport = :$slot_port" 2>/dev/null | while read -r connection; do
            case "$connection" in *127.0.0.1[]:]* | *"[::1]"*) ;; *) echo >"$work/$slot" ;; esac
        done
        # A slot that nobody watches must not look idle.
        rm -f "$work/$slot"
    } 9>&- &
}

is_idle() { [ -n "$(find "$work/$slot" ! -newermt "@$(($(now) - session_seconds))" 2>/dev/null)" ]; }

has_no_session() {
    # If Tomcat has never had a session, the app keeps them elsewhere.
    { [ "$live" = 0 ] && [ "$expired" != 0 ]; } || { [ "${live:-0}" = 0 ] && is_idle; }
}

# The load balancers hold the slot's requests from slot_until on (hold.pl).
restart_with_active_revision() {
    slot_is_past=yes
    write_record
    newer=$(sed -n 's/^slot_revision=//p' "$slots/active/checked/record")
    [ "$newer" != "$slot_revision" ] || return 0
    if [ "$slot_store" = sticky ] && [ "$unsaveable" != 0 ]; then
        say "$slot keeps its release, because its sessions can't be saved"
        return
    fi
    suspend_slot supervisor
    mkdir -m 0700 "$slot_folder/candidate"
    copy_active_revision "$slot_folder/candidate"
    slot_files=$slot_folder/candidate slot_revision=$newer
    write_record
    require_saved_sessions
    ! start_slot || await_readiness || true
    must_load=0
    if listens; then
        accept_candidate
        install_slot
        set_oom_score 1000
        say "$slot continues with $newer"
        ! count_lost || note_lost "$lost"
    else
        revert "$failure"
    fi
}

look_at_draining_slot() {
    watch_requests
    count_sessions
    late=$(($(now) - slot_until))
    if [ "$(available_mb)" -lt "$least_mb" ] && [ ! -e "$slots/$other_slot/suspended" ]; then
        say "$slot stops, because the host is short of memory"
        empty_slot
        is_standby || note_lost "${live:-unknown}"
    elif is_standby; then
        has_live_run || { say "$slot stops, because the run that kept it for a rollback has ended" && empty_slot; }
    elif [ "$late" -ge 1 ] && [ "$late" -le 3 ] && [ -z "$slot_is_past" ]; then
        restart_with_active_revision
    # Around slot_until, the load balancers would take a stop for a restart. A run may want the slot back.
    elif [ "${late#-}" -gt 30 ] && ! has_live_run && has_no_session; then
        say "$slot has no sessions left, and stops"
        empty_slot
    fi
}

exec 9<"$state/step"
while :; do
    is_needed=''
    for name in blue green; do
        use_slot "$name"
        # Not under the lock: a step may still wait for this candidate.
        ! is_abandoned || kill_candidate
        if [ -e "$slot_folder/candidate" ] && [ ! -e "$slot_files" ] && [ -e "$slots/active" ] &&
            [ "$(available_mb)" -lt "$least_mb" ]; then
            : >"$slot_runtime@$slot.full"
            kill_candidate
        fi
        flock -n 9 || { is_needed=yes && continue; }
        use_slot "$name"
        if [ -e "$slot_folder/suspended" ]; then
            is_needed=yes
            ! is_abandoned || revert "the run that changed it has ended"
        elif [ "$slot_state" = draining ] && [ "$slot_until" != 0 ]; then
            is_needed=yes
            look_at_draining_slot
        fi
        flock -u 9
    done
    [ -n "$is_needed" ] || break
    sleep 1
done
