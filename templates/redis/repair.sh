#!/bin/sh
# Made by the deploy. Removes corrupt data from the end of Redis's append-only file. A power cut can leave zeros or
# garbage at the end of the file, and Redis then refuses to start. systemd runs this script as Redis's system user
# whenever Redis has exited. The script acts only if Redis's exit code was 1.
set -eu
[ "${EXIT_STATUS:-}" = 1 ] && cd "{{ redis_data_folder }}/appendonlydir" || exit 0
file=$(sed -n 's/^file \([^ ]*\) .*type i.*/\1/p' appendonly.aof.manifest | tail -n 1)
# Count the corrupt bytes by running redis-check-aof on a temporary copy in the data folder. A valid PING command is
# prepended to the copy. Otherwise redis-check-aof could mistake a file that starts with garbage for another format.
trap 'rm -f ../checked.aof' EXIT
printf '*1\r\n$%s\r\nPING\r\n' 4 | cat - "$file" >../checked.aof
damaged=$(redis-check-aof ../checked.aof | sed -n 's/.* diff=\([1-9][0-9]*\).*/\1/p')
# Leave the repair to the operator if the part to remove is larger than 16 MB, or contains a command that deletes or
# renames data. Such a command may be a logout, and removing it would make the logged-out session valid again.
[ -n "$damaged" ] && [ "$damaged" -le $((16 * 1024 * 1024)) ] || exit 0
! tail -c "$damaged" "$file" | grep -aqiE '^(H?DEL|UNLINK|RENAME).$' || exit 0
install -m 0600 "$file" "{{ redis_damaged_file }}"
sync "{{ redis_damaged_file }}"
truncate -s "-$damaged" "$file"
echo "Cut $damaged damaged bytes off $file; {{ redis_damaged_file }} is a copy from before."
