# shellcheck shell=sh
# Deletes the copies of live sessions on which a new release was tested, and prints how many copies the app has used.
# Then stops the background job delete_copies_later.sh, which is the fallback in case this script never runs.
. engine/scripts/parts/common.sh
. rollout/rehearsal/scripts/parts/copies.sh

wait_for_other_runs "$state" "$busy_timeout"
(
    connect_if_primary
    delete_copies
    say "used $(grep -c ' used' "$work/deleted" || true)"
)
systemctl stop "$rehearsal_unit" 2>/dev/null || true
rm -f "/run/$rehearsal_unit.sh"
