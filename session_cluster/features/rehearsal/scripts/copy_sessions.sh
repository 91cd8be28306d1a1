# shellcheck shell=sh
# Copies a sample of the live sessions inside Redis, to test a new release on the copies. Each session gets one copy for
# the new release and one for the running release, so that their responses can be compared. Each line of `new_ids` has
# the two IDs for one such pair of copies. Prints the pairs that were used.
. engine/scripts/parts/common.sh
. features/rehearsal/scripts/parts/copies.sh

# Prints how many bytes the copies may use. At 80 % of maxmemory, the kit starts to delete cache entries. At 100 %,
# Redis evicts real sessions. The copies therefore get only half of the memory that is still free below the 80 % mark,
# and at most `most_bytes`.
room() {
    redis info memory | awk '$1 == "used_memory" { used = $2 } $1 == "maxmemory" { limit = $2 }
        END { free = (0.8 * limit - used) / 2; printf "%.0f", (limit && free < most ? free : most) }' \
        FS=: most="$most_bytes"
}

# Prints the sessions in the order in which they should be copied. To get a varied sample, it interleaves three lists:
# - all sessions, the most recent first
# - the most recent session for each distinct set of attribute names
# - sessions picked at even intervals from a list that is sorted by size
candidates() {
    {
        sort -k2,2nr "$work/live" | awk '{ print NR, $0 } !seen[$4]++ { print ++sets, $0 }'
        sort -k3,3n "$work/live" | awk '{ line[NR] = $0 } END {
            steps = int(most / 3) + 1
            for (step = 0; NR && step <= steps; step++) print step, line[NR - int(step * (NR - 1) / steps)]
        }' most="$most"
    } | sort -k1,1n | cut -d' ' -f2-
}

wait_for_other_runs "$state" "$busy_timeout"
connect_if_primary
scan list "$least_seconds $test_session_ids" >"$work/live"
say "live $(wc -l <"$work/live")"
printf '%s\n' "$new_ids" >"$work/ids"
# Copy the candidates until the IDs run out. The size of a copy is estimated as the session's size plus 1 KB for the key
# and the fields. Skip a session if its two copies would take more than half of the bytes that are still available.
candidates | awk '{ bytes = 2 * ($3 + 1024) } !seen[$1]++ && 2 * bytes <= room && (getline pair <ids) > 0 {
    room -= bytes
    print "copy", seconds, $1, pair
}' room="$(room)" ids="$work/ids" seconds="$copy_seconds" | call >"$work/copied"
! error=$(grep -m 1 -v -e '^copied ' -e '^ended$' "$work/copied") || give_up "$error"
cat "$work/copied"
