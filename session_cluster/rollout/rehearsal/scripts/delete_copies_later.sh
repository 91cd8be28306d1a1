# shellcheck shell=sh
# A new release is tested on copies of live sessions. This script runs in the background, and deletes the copies after a
# delay, in case the control machine fails to do so. A Redis TTL would not be enough, because each request extends the
# TTL. Also, Spring Session's indexed repository would report the expiry to the app as the end of a session.
. engine/scripts/parts/common.sh
. rollout/rehearsal/scripts/parts/copies.sh
trap exit TERM

sleep "$copy_seconds"
connect_if_primary
delete_copies
