#!/bin/sh
# Made by the deploy. Runs as Redis's user after Redis has ended. A power cut can leave zeros or garbage at the
# end of the append-only file, and Redis then refuses to start.
set -eu
[ "${EXIT_STATUS:-}" = 1 ] && cd "{{ redis_data_folder }}/appendonlydir" || exit 0
file=$(sed -n 's/^file \([^ ]*\) .*type i.*/\1/p' appendonly.aof.manifest | tail -n 1)
# On the disk, not in /tmp. The first command keeps the checker from taking garbage for another format.
trap 'rm -f ../checked.aof' EXIT
printf '*1\r\n$%s\r\nPING\r\n' 4 | cat - "$file" >../checked.aof
damaged=$(redis-check-aof ../checked.aof | sed -n 's/.* diff=\([1-9][0-9]*\).*/\1/p')
# More than the last moments, or a logout among them, is for the operator to decide.
[ -n "$damaged" ] && [ "$damaged" -le $((16 * 1024 * 1024)) ] || exit 0
! tail -c "$damaged" "$file" | grep -aqiE '^(H?DEL|UNLINK|RENAME).$' || exit 0
install -m 0600 "$file" "{{ redis_damaged_file }}"
sync "{{ redis_damaged_file }}"
truncate -s "-$damaged" "$file"
echo "Cut $damaged damaged bytes off $file; {{ redis_damaged_file }} is a copy from before."
