# shellcheck shell=sh disable=SC2154
# Functions that let this host's Redis write an RDB snapshot, and read that snapshot from file descriptor 7.

# Redis rejects BGSAVE during another save or an AOF rewrite, so the command is retried.
begins() { ask_redis bgsave | grep -q started; }
has_ended() { [ "$(redis_info_field persistence rdb_bgsave_in_progress)" = 0 ]; }

# Redis keeps serving while it writes the snapshot. The file is deleted right after it is opened, so that a later crash
# leaves no copy behind.
open_snapshot() {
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
    # The Redis account could replace the snapshot with a symlink, and so make this script read any file as root. To
    # prevent that, verify that the opened file belongs to the Redis account.
    exec 7<"$file"
    [ "$(stat -L -c %U /dev/fd/7)" = "$redis_account" ] || give_up "the snapshot $file doesn't belong to $redis_account"
    as_redis rm -f "$file"
    exec 8>&-
}

# Prints a "NAME VALUE" line for each of `redis-ver`, `ctime` and `used-mem`.
describe_snapshot() {
    head -c 512 </dev/fd/7 >"$work/head"
    "$redis_check" "$work/head" | sed -n "s/.*AUX FIELD \(redis-ver\|ctime\|used-mem\) = '\(.*\)'/\1 \2/p"
}

has_memory_for_snapshot() {
    available=$(sed -n 's/^MemAvailable: *\([0-9]*\) kB/\1/p' /proc/meminfo)
    [ "$((available * 1024))" -gt "$(($(redis_info_field memory used_memory) * 5 / 4))" ]
}

load_snapshot() { # load_snapshot WANTED: see `load` in second_redis.sh
    mkdir -m 0700 "$folder"
    ln -s /dev/fd/7 "$folder/sessions.rdb"
    load "$(describe_snapshot | sed -n 's/^ctime //p')" "$1"
}
