# shellcheck shell=sh
# Deletes the copies of sessions if the control machine doesn't. Runs in the background. An expiry would not be
# enough: each request prolongs it, and the indexed repository reports it to the app.
. engine/scripts/parts/common.sh
. rollout/rehearsal/scripts/parts/copies.sh
trap exit TERM

sleep "$copy_seconds"
connect_if_primary
delete_copies
