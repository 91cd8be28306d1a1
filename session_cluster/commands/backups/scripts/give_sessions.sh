# shellcheck shell=sh
# Prints metadata, an empty line, and an RDB snapshot of this host's Redis. The metadata has one "NAME VALUE" line for
# each of `bytes`, `sha256`, `format`, `redis-ver`, `ctime` and `used-mem`. After a test restore, the lines `sessions`
# and `ended` count the sessions that were alive and over at the snapshot's time. On failure, the script prints only the
# reason.
. engine/scripts/parts/common.sh
. redis/scripts/parts/redis_cli.sh
. commands/backups/scripts/parts/free_disk.sh
. commands/backups/scripts/parts/second_redis.sh
. commands/backups/scripts/parts/snapshot.sh
interval=0.1

open_snapshot
# If the host has enough memory, test a restore by loading the snapshot into a temporary second Redis. Otherwise
# validate only the file's format.
if has_memory_for_snapshot; then
    load_snapshot none
    echo "sessions $alive_count"
    echo "ended $ended_count"
    ask_temporary_redis shutdown nosave >/dev/null
    second=
elif ! "$redis_check" /dev/fd/7 >"$work/report"; then
    give_up "the snapshot is damaged: $(tail -n 3 "$work/report")"
fi
echo "bytes $(stat -L -c %s /dev/fd/7)"
echo "sha256 $(sha256sum </dev/fd/7 | cut -d' ' -f1)"
echo "format $(head -c 9 </dev/fd/7)"
describe_snapshot
echo
cat <&7
