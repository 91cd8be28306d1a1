# shellcheck shell=sh
# Takes a snapshot, deletes a test visitor's session from the live Redis, and restores only that session. `keys` lists
# the keys that the visitor's cookies may refer to. Prints how many sessions were deleted, and how many were restored.
# The snapshot contains the real visitors' sessions, so it never leaves this host.
. engine/scripts/parts/common.sh
. redis/scripts/parts/redis_cli.sh
. commands/backups/scripts/parts/free_disk.sh
. commands/backups/scripts/parts/second_redis.sh
. commands/backups/scripts/parts/snapshot.sh
. commands/backups/scripts/parts/moving_sessions.sh
interval=0.1

wait_for_other_runs "$redis_state" "$busy_timeout"
refuse_replica
has_memory_for_snapshot ||
    give_up "a restore needs a quarter more free memory than Redis uses, found $((available / 1024)) MB: add memory"
open_snapshot
load_snapshot "$keys"
deleted_count=0
for key in $keys; do
    # The key has a secret session ID, so it stays out of the process list.
    [ "$(printf '%s' "$key" | ask_redis -x del)" != 1 ] || deleted_count=$((deleted_count + 1))
done
move_sessions
say "$deleted_count $restored_count"
