# shellcheck shell=sh
# Copies an app's unexpired sessions from a snapshot into the live Redis. The snapshot is loaded into a temporary Redis,
# which only this script can reach.
#
# The app's other keys are not restored. The app refills its caches, and old locks would block current work.
. engine/scripts/parts/common.sh
. redis/scripts/parts/redis_cli.sh
. commands/backups/scripts/parts/second_redis.sh
. commands/backups/scripts/parts/moving_sessions.sh
interval=0.1

wait_for_other_runs "$redis_state" "$busy_timeout"
refuse_replica
load "$taken" all
move_sessions
say "$restored_count sessions restored$([ "$existing_count" = 0 ] ||
    echo "; $existing_count others already existed and did not change")"
say "$((alive_count - restored_count - existing_count)) sessions in the backup have expired, and were left out"
[ "$restored_count" = 0 ] ||
    say "the backup can't know of later logouts: such a visitor is logged in again if the browser kept the cookie"
