# shellcheck shell=sh
# Runs in the background, and deletes the copies of sessions in case the control machine fails to do so. A Redis TTL
# would not be enough: each request extends the TTL, and Spring Session's indexed repository reports an expiry to the
# app.
. engine/scripts/parts/common.sh
. rollout/rehearsal/scripts/parts/copies.sh
trap exit TERM

sleep "$copy_seconds"
connect_if_primary
delete_copies
