# shellcheck shell=sh
# Cleans up after a new release was tested on copies of live sessions. Deletes the copies, and prints how many of them
# the app has used. Then stops the background job delete_copies_later.sh, which would have deleted the copies if this
# script had not run.
. engine/scripts/parts/common.sh
. features/rehearsal/scripts/parts/copies.sh

wait_for_other_runs "$state" "$busy_timeout"
(
    connect_if_primary
    delete_copies
    say "used $(grep -c ' used' "$work/deleted" || true)"
)
systemctl stop "$rehearsal_unit" 2>/dev/null || true
rm -f "/run/$rehearsal_unit.sh"
