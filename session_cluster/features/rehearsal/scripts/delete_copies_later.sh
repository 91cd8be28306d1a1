# shellcheck shell=sh
# Waits in the background, and then deletes the copies of live sessions on which a new release was tested. This script
# is a fallback, in case the control machine fails to delete the copies.
#
# Letting the copies expire in Redis would not be enough. Each request that uses a copy extends the TTL of that copy.
# Also, Spring Session's indexed repository would report the expiry to the app as the end of a session.
. engine/scripts/parts/common.sh
. features/rehearsal/scripts/parts/copies.sh
trap exit TERM

sleep "$copy_seconds"
connect_if_primary
delete_copies
