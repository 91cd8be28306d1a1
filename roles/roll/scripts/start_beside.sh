# shellcheck shell=sh
# Starts a revision at next_port, next to the running instance, and waits until it is ready. The running one
# keeps all visitors. end_beside.sh follows, on all servers. The output and the meaning of `how` are those of
# turn.sh. In addition, the outcome is `in place` if the app can't run twice on this host.
. engine/scripts/parts/common.sh
. roll/scripts/parts/gates.sh
. app/scripts/parts/actuator.sh
. app/scripts/parts/log.sh
. app/scripts/parts/readiness.sh
. app/scripts/parts/instances.sh
. app/scripts/parts/second_instance.sh
. roll/scripts/parts/revisions.sh
. roll/scripts/parts/placing.sh
. roll/scripts/parts/asked.sh
interval=0.25

# Replaces the check of the unit, whose main process is still the running instance.
# shellcheck disable=SC2317
stays_up() {
    [ -z "$(started_for "$next_port")" ] || return 0
    failed_gate="start: the new release did not stay up"
    return 1
}

# Visitors have priority. With the lowest one, a start takes half as long again on a busy host. In some
# containers, root can't raise a process's priority later.
lower_priority() {
    if nice -n 5 sh -c 'renice -n 0 -p $$' >/dev/null 2>&1; then echo 5; else echo 0; fi
}

# The revision may still run there, for its visitors.
runs_already() {
    old_instance_runs && [ "$old_port" = "$next_port" ] && [ "$old_fingerprint" = "$(
        fingerprint_of "$work/asked/environment" "$work/asked/properties" "$work/asked/unit" \
            "$(cat "$work/asked/release")"
    )" ]
}

# Ports, files and memory that two instances can't both have.
why_not_twice() {
    journalctl -q -u "$unit" --since "@$started" -o cat | grep -m 1 -iE 'already (in use|locked)|locked by|'\
'OverlappingFileLock|LockObtainFailed|insufficient memory|cannot allocate memory|killed by the OOM killer'
}

wait_for_other_runs "$state" "$busy_timeout" || end_unchanged
adopt_folders
[ "$how" = deploy ] || has_whole "$revision" ||
    end_unchanged "revision $revision is missing or incomplete on this server"
write_asked "$work/asked"
: >"$state/starting"
let_reload "$work/asked/unit"
started=$(now)
instance_port=$next_port
if runs_already; then
    put_in_place "$work/asked"
    place_instance "$next_port"
    systemctl daemon-reload
    if timed readiness gate_readiness; then
        say "still runs, and is ready"
        exit 0
    fi
else
    # An interrupted run may have left one.
    stop_instance "$next_port"
    put_in_place "$work/asked"
    place_instance "$next_port" "$(lower_priority)"
    systemctl daemon-reload
    failed_gate="start: systemd did not start the new release"
    if timed start systemctl reload "$unit" && timed readiness gate_readiness; then
        say "ready next to the running release after $(($(now) - started)) s"
        exit 0
    fi
    if why=$(why_not_twice); then
        say "the app can't run twice on this host: $why"
        say "outcome: in place"
        exit 1
    fi
fi
say "gate failed: $failed_gate"
print_log "$started" "$(main_process)"
say "outcome: restored"
exit 1
