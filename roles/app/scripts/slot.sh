# shellcheck shell=sh disable=SC2034,SC2317
# Carries out one action of a rollout on a slot (session_cluster/rollout/planner.py). Prints `key value` lines.
. engine/scripts/parts/common.sh
. app/scripts/parts/slots.sh
. app/scripts/parts/slot_changes.sh
. app/scripts/parts/actuator.sh
. app/scripts/parts/readiness.sh
. app/scripts/parts/revisions.sh
. app/scripts/parts/candidate.sh
. app/scripts/parts/history.sh

# Ports, files and memory that two instances can't both have.
conflicts='(port [0-9]+ was|bind.*: address|database may be) already in use|the file is locked|OverlappingFileLock|'
conflicts=$conflicts'LockObtainFailed|already booted the database|insufficient memory|cannot allocate memory|OOM killer'

do_log() { slot_log "$((began - seconds))" | tail -n 2000 | sed 's/^/log /' 2>/dev/null || true; }

fail() {
    say "failure $failure"
    say "failed_after $(($(now) - began))"
    do_log
    exit 1
}

say_migrations() {
    [ ! -e "$slot_files/migrations" ] || slot_log "$began" | grep -aE "$migration_lines" |
        sed 's/^/migration /' 2>/dev/null || true
}

supervise() { systemctl restart --no-block "$supervisor_unit"; }

do_suspend() {
    supervise
    suspend_slot "$lock_id"
}

do_start() {
    mkdir -m 0700 "$work/candidate"
    if [ "$desired_state" = draining ]; then
        copy_active_revision "$work/candidate"
    elif [ "$how" = deploy ]; then
        place "$work/candidate/environment" 0600 "$environment"
        place "$work/candidate/properties" 0600 "$properties"
        place "$work/candidate/unit" 0600 "$unit_text"
        [ -z "$migrations" ] || place "$work/candidate/migrations" 0600 "$migrations"
        printf '%s' "$file_lines" | while read -r file text; do
            place_decoded "$work/candidate/files/$file" 0600 "$text"
        done
        echo "$release" | place_input "$work/candidate/release" 0600
    else
        failure="start: revision $revision is missing or incomplete on this server"
        has_whole "$revision" || fail
        copy_kept_revision "$work/candidate"
    fi
    # Before a breaking migration, the run has stopped it already.
    grep -qsxF "$lock_id" "$slot_folder/suspended" || do_suspend
    systemctl is-active --quiet "$unit" || systemctl start "$unit" "$slot_unit" || true
    mv "$work/candidate" "$slot_folder/candidate"
    slot_files=$slot_folder/candidate slot_revision=$revision slot_store=$store slot_id=$id slot_port=$port
    slot_until=0 slot_is_past=''
    # With loaded sessions, its size would not tell what a start needs.
    [ -e "$slot_folder/saved" ] || slot_start_mb=0
    write_record
    [ -z "$can_drain" ] || require_saved_sessions
    began=$(date +%s.%N)
    if ! { start_slot && set_oom_score 1000 && started=$(date +%s.%N) && await_readiness; }; then
        ! conflict=$(slot_log "$began" | grep -m 1 -iE "$conflicts") || say "conflict $conflict"
        [ ! -e "$slot_runtime@$slot.full" ] || say "conflict the host ran short of memory"
        ! slot_log "$began" | grep -q 'Exception: This release cannot load the saved sessions' || say "unloadable yes"
        say_migrations
        began=${began%.*}
        fail
    fi
    say "times $began $started $(date +%s.%N)"
    say_migrations
    ! count_lost || say "sessions $kept $lost"
}

answers() { ask_readiness && [ "$status" != 000 ] && [ "$status" -lt 500 ]; }

do_probe() {
    # Generous, because a busy server isn't dead.
    await 10 answers || { failure="readiness: $(what_it_answers) for 10 s" && fail; }
}

do_accept() {
    failure="start: the app has ended since it passed its health checks"
    systemctl is-active --quiet "$slot_unit" || fail
    if [ -e "$slot_folder/candidate" ]; then
        accept_candidate
    elif [ "$(slot_process)" != "$process" ]; then
        fail
    fi
    [ "$desired_state" = active ] || return 0
    use_slot "$other_slot"
    if [ "$slot_state" != empty ]; then
        slot_state=draining slot_until=0 slot_is_past=''
        write_record
        install_slot
        set_oom_score 1000
    fi
    rm -f "$slots"/*/lost
    place_link "$slots/active" "$other_slot"
    use_slot "$other_slot"
    slot_until=0 revision=$slot_revision
    write_record
    install_slot
    set_oom_score "$(systemctl show -p OOMScoreAdjust --value "$slot_unit")"
    keep_as_healthy "$slot_files"
    remove_old "$keep_releases"
    # It reads the Sentinels from the active environment.
    [ ! -e "$follower_unit_file" ] || systemctl restart "$follower_unit"
}

do_revert() {
    [ -e "$slot_folder/suspended" ] || return 0
    revert_slot || fail
    ! count_lost || say "sessions $kept $lost"
}

do_drain() {
    [ "$slot_state" = draining ] || return 0
    slot_until=$until slot_is_past=''
    write_record
    supervise
}

do_stop() {
    count_sessions
    [ -z "$live" ] || say "sessions 0 $live"
    empty_slot
}

wait_for_other_runs "$state" "$busy_timeout"
began=$(now)
use_slot "$name"
rm -f "$slot_runtime@$slot.full"
"do_$action"
