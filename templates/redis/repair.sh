#!/bin/sh
# Made by the deploy. Truncates a corrupt end of the append-only file. A power cut can leave zeros or garbage there, and
# Redis then refuses to start. systemd runs this script as Redis's user whenever Redis has exited.
set -eu
[ "${EXIT_STATUS:-}" = 1 ] && cd "{{ redis_data_folder }}/appendonlydir" || exit 0
file=$(sed -n 's/^file \([^ ]*\) .*type i.*/\1/p' appendonly.aof.manifest | tail -n 1)
# Check a copy, which is written to the data folder rather than to /tmp. The copy starts with a PING command, so that
# redis-check-aof doesn't mistake garbage at the start for another file format.
trap 'rm -f ../checked.aof' EXIT
printf '*1\r\n$%s\r\nPING\r\n' 4 | cat - "$file" >../checked.aof
damaged=$(redis-check-aof ../checked.aof | sed -n 's/.* diff=\([1-9][0-9]*\).*/\1/p')
# Leave the repair to the operator if it would discard more than 16 MB, or a command that may be a logout. Discarding a
# logout would make the ended session valid again.
[ -n "$damaged" ] && [ "$damaged" -le $((16 * 1024 * 1024)) ] || exit 0
! tail -c "$damaged" "$file" | grep -aqiE '^(H?DEL|UNLINK|RENAME).$' || exit 0
install -m 0600 "$file" "{{ redis_damaged_file }}"
sync "{{ redis_damaged_file }}"
truncate -s "-$damaged" "$file"
echo "Cut $damaged damaged bytes off $file; {{ redis_damaged_file }} is a copy from before."
