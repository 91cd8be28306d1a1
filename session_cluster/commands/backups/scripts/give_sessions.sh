# shellcheck shell=sh
# Prints a snapshot of this host's Redis: `bytes`, `sha256`, `format`, Redis's own fields (`redis-ver`,
# `ctime`, `used-mem`), the number of `sessions` that an empty Redis has restored from it, an empty line, and
# the snapshot itself (RDB). Redis writes it in the background
# and keeps serving. The file is deleted as soon as it is open, so nothing remains however this script
# ends. If there is no snapshot, prints only the reason.
. engine/scripts/parts/common.sh
. redis/scripts/parts/redis_cli.sh
. commands/backups/scripts/parts/free_disk.sh
. commands/backups/scripts/parts/second_redis.sh
interval=0.1

# Redis refuses while it writes another file.
begins() { ask_redis bgsave | grep -q started; }
has_ended() { [ "$(redis_says persistence rdb_bgsave_in_progress)" = 0 ]; }

exec 8>"$redis_state/snapshot"
flock -w "$busy_timeout" 8
[ "$(ask_redis ping)" = PONG ] || {
    echo "Redis does not answer its administrator on port $port"
    exit 1
}
data=$(ask_redis config get dir | tail -n 1)
file=$data/$(ask_redis config get dbfilename | tail -n 1)
refuse_full_disk "$data" "$(redis_says memory used_memory_dataset)"
for stage in begins has_ended; do
    await "$busy_timeout" "$stage" || give_up "Redis did not write a snapshot within $busy_timeout s: see its log"
done
[ "$(redis_says persistence rdb_last_bgsave_status)" = ok ] || {
    echo "Redis could not write a snapshot; the last lines of its log:"
    as_redis tail -n 5 "$redis_log"
    exit 1
}
# Redis has named this path, and its user could replace the file by a link.
exec 7<"$file"
[ "$(stat -L -c %U /dev/fd/7)" = "$redis_account" ] || give_up "the snapshot $file doesn't belong to $redis_account"
as_redis rm -f "$file"
exec 8>&-

# Without the memory for a restore, only the format is tested.
available=$(sed -n 's/^MemAvailable: *\([0-9]*\) kB/\1/p' /proc/meminfo)
if [ "$((available * 1024))" -gt "$(($(redis_says memory used_memory) * 5 / 4))" ]; then
    mkdir -m 0700 "$folder"
    ln -s /dev/fd/7 "$folder/sessions.rdb"
    taken=$(now)
    load
    echo "sessions $(ask_second keys "${sessions}sessions:*" | grep -v ':expirations$' | grep -c ':sessions:[^:]*$')"
    ask_second shutdown nosave >/dev/null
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
