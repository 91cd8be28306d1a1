# shellcheck shell=sh
# The first part of an app server's turn, once no load balancer sends it new requests: drain it, switch
# to the new revision, wait until it is ready. verdict.sh ends the turn, after the health checks with
# test visitors. If the server doesn't get ready, the last healthy revision is restored and the turn ends
# here. Exits 0 if the server is ready. Otherwise the last line is the outcome: restored (the earlier
# revision serves again) or out (the server is stopped).
#   how=deploy    switches to a revision made of the given texts
#   how=rollback  switches to a revision that the server has kept
#   how=restore   undoes the last turn and removes it from the history
. engine/scripts/parts/common.sh
. roll/scripts/parts/gates.sh
. app/scripts/parts/actuator.sh
. app/scripts/parts/log.sh
. app/scripts/parts/readiness.sh
. roll/scripts/parts/revisions.sh
. roll/scripts/parts/placing.sh
. roll/scripts/parts/asked.sh
. app/scripts/parts/instances.sh
# Each check takes CPU time from the app that is starting.
interval=0.25

drain() {
    limit=$(($(now) + drain_timeout))
    while ss -Htn state established "sport = :$port" | grep -q .; do
        if [ "$(now)" -ge "$limit" ]; then
            say "gave up waiting for requests in flight after $drain_timeout s"
            return
        fi
        # Not `rest`: no app is starting, and a longer pause would only prolong the turn.
        sleep "$interval"
    done
}

wait_for_other_runs "$state" "$busy_timeout" || end_unchanged
adopt_folders
if [ "$how" = restore ]; then
    [ -s "$state/previous" ] || end_unchanged "there is no earlier revision to restore"
    revision=$(cat "$state/previous")
fi
[ "$how" = deploy ] || has_whole "$revision" ||
    end_unchanged "revision $revision is missing or incomplete on this server"
write_asked "$work/asked"
serving=$(serving_port)
port=${serving:-$port}
drain
put_in_place "$work/asked"
rm -f "$state/starting"
find_port

failed_gate=
if timed start gate_start && timed readiness gate_readiness; then
    say "ready after $(($(now) - started)) s"
    exit 0
fi
go_back "$failed_gate" "$started"
