# shellcheck shell=sh
# Makes a trial permanent. A trial is a provisional change to the host (see begin_trial in parts/reverting.sh). A timer
# reverts the change unless this script confirms it in time. The script fails if it runs too late.
. engine/scripts/parts/common.sh
wait_for_other_runs "$state" "$busy_timeout"
# Claim the trial by renaming its folder. The timer attempts the same rename before it reverts the change. Only the
# first rename succeeds, so a change is never both confirmed and reverted.
mv -T "$trial" "$trial.over" 2>/dev/null || {
    say "the host reverted the change: it was not confirmed in time"
    exit 1
}
systemctl stop "session-cluster-trial-$(basename "$trial").timer" 2>/dev/null || true
sh "$trial.over/keep.sh" >"$work/said" 2>&1 9>&- || {
    # Revert the change now, because the timer has already been stopped.
    sh "$trial.over/take-back.sh" >>"$work/said" 2>&1 9>&- || true
    say "the change could not be made permanent and was reverted: $(cat "$work/said")"
    exit 1
}
rm -rf "$trial.over"
