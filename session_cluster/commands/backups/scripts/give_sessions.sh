# shellcheck shell=sh
# Prints metadata, an empty line, and an RDB snapshot of this host's Redis. The metadata has one "NAME VALUE" line for
# each of `bytes`, `sha256`, `format`, `redis-ver`, `ctime` and `used-mem`. After a test restore, the line `sessions`
# gives the number of recovered sessions. On failure, the script prints only the reason.
# Redis keeps serving while it writes the snapshot. The script deletes the snapshot file right after opening it, so that
# a later crash leaves no copy behind.
. engine/scripts/parts/common.sh
. redis/scripts/parts/redis_cli.sh
. commands/backups/scripts/parts/free_disk.sh
. commands/backups/scripts/parts/second_redis.sh
interval=0.1

# Redis rejects BGSAVE during another save or an AOF rewrite, so the command is retried.
begins() { ask_redis bgsave | grep -q started; }
has_ended() { [ "$(redis_info_field persistence rdb_bgsave_in_progress)" = 0 ]; }

exec 8>"$redis_state/snapshot"
flock -w "$busy_timeout" 8
[ "$(ask_redis ping)" = PONG ] || {
    echo "Redis does not answer its administrator on port $port"
    exit 1
}
data=$(ask_redis config get dir | tail -n 1)
file=$data/$(ask_redis config get dbfilename | tail -n 1)
refuse_full_disk "$data" "$(redis_info_field memory used_memory_dataset)"
for stage in begins has_ended; do
    await "$busy_timeout" "$stage" || give_up "Redis did not write a snapshot within $busy_timeout s: see its log"
done
[ "$(redis_info_field persistence rdb_last_bgsave_status)" = ok ] || {
    echo "Redis could not write a snapshot; the last lines of its log:"
    as_redis tail -n 5 "$redis_log"
    exit 1
}
# The Redis account could replace the snapshot with a symlink, and so make this script read any file as root. To prevent
# that, verify that the opened file belongs to the Redis account.
exec 7<"$file"
[ "$(stat -L -c %U /dev/fd/7)" = "$redis_account" ] || give_up "the snapshot $file doesn't belong to $redis_account"
as_redis rm -f "$file"
exec 8>&-

# If the host has enough memory, test a restore by loading the snapshot into a temporary second Redis. Otherwise
# validate only the file's format.
available=$(sed -n 's/^MemAvailable: *\([0-9]*\) kB/\1/p' /proc/meminfo)
if [ "$((available * 1024))" -gt "$(($(redis_info_field memory used_memory) * 5 / 4))" ]; then
    mkdir -m 0700 "$folder"
    ln -s /dev/fd/7 "$folder/sessions.rdb"
    taken=$(now)
    load
    echo "sessions $(ask_temporary_redis keys "${sessions}sessions:*" |
        grep -v ':expirations$' | grep -c ':sessions:[^:]*$')"
    ask_temporary_redis shutdown nosave >/dev/null
    second=
elif ! "$redis_check" /dev/fd/7 >"$work/report"; then
    give_up "the snapshot is damaged: $(tail -n 3 "$work/report")"
fi
echo "bytes $(stat -L -c %s /dev/fd/7)"
echo "sha256 $(sha256sum </dev/fd/7 | cut -d' ' -f1)"
echo "format $(head -c 9 </dev/fd/7)"
head=$(mktemp)
head -c 512 </dev/fd/7 >"$head"
"$redis_check" "$head" | sed -n "s/.*AUX FIELD \(redis-ver\|ctime\|used-mem\) = '\(.*\)'/\1 \2/p"
rm -f "$head"
echo
cat <&7
