# shellcheck shell=sh
# Prints a slot's process and sessions. With `thorough`, also its recent crashes, and the status of Actuator's
# overall health, which includes the database and Redis.
. engine/scripts/parts/basics.sh
. app/scripts/parts/slots.sh
. app/scripts/parts/actuator.sh

use_slot "$name"
count_sessions
echo "process $(slot_process)"
[ "$slot_store" = sticky ] || live=0
echo "sessions $live"
[ -n "$thorough" ] || exit 0
echo "crashes $(count_crashes 0)"
url_of Actuator "$actuator"
echo "health $(status_from_loopback "$url/health")"
