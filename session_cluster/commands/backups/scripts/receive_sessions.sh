# shellcheck shell=sh
# Receives a Redis snapshot on file descriptor 3 and stores it in a folder that only root can enter. Prints `ready` if
# this host can load the snapshot, and `whole` once the snapshot has arrived intact. On failure, prints the reason.
set -eu
. commands/backups/scripts/parts/free_disk.sh

# Delete the folders that interrupted restores have left behind.
rm -rf "${folder%-*}"-*
# Create the folder with root as its owner. If the Redis user owned the folder, that user could plant a symlink and make
# root overwrite another file. parts/second_redis.sh changes the owner after root has finished writing.
install -d -m 0700 "$folder"
trap '[ -e "$folder/whole" ] || rm -rf "$folder"' EXIT
printf '%s' "$format" >"$folder/head"
! "$redis_check" "$folder/head" 2>&1 | grep -q "Can't handle RDB format" || {
    echo "the backup is from Redis $version, which this host's older Redis" \
        "($("$redis_server" --version | sed 's/.* v=\([^ ]*\).*/\1/')) can't read"
    exit 1
}
refuse_full_disk "$folder" "$bytes"
available=$(sed -n 's/^MemAvailable: *\([0-9]*\) kB/\1/p' /proc/meminfo)
[ "$((available * 1024))" -gt "$((memory + memory / 4))" ] || {
    echo "the sessions need $((memory / 1048576)) MB of memory: expected a quarter more than that to be" \
        "available, found $((available / 1024)) MB"
    exit 1
}
echo ready
(umask 077 && cat <&3 >"$folder/sessions.rdb")
[ "$(sha256sum <"$folder/sessions.rdb" | cut -d' ' -f1)" = "$sha256" ] || {
    echo "the snapshot was damaged on the way: run the restore again"
    exit 1
}
touch "$folder/whole"
echo whole
