# shellcheck shell=sh
# Copies a sample of the live sessions, each to a pair of new_ids. Prints the pairs that it has used.
. engine/scripts/parts/common.sh
. rollout/rehearsal/scripts/parts/copies.sh

# A full Redis would evict real sessions, and cache entries are deleted from 80 % on.
room() {
    redis info memory | awk '$1 == "used_memory" { used = $2 } $1 == "maxmemory" { limit = $2 }
        END { free = (0.8 * limit - used) / 2; printf "%.0f", (limit && free < most ? free : most) }' \
        FS=: most="$most_bytes"
}

# Prints sessions, the most wanted first. Three orders take turns: the most recent, the most recent one with
# each set of attributes, and evenly spread sizes from the smallest to the largest.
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
# Redis needs up to 1 KB for a session's key and fields. No session may take all the room that is left.
candidates | awk '{ bytes = 2 * ($3 + 1024) } !seen[$1]++ && 2 * bytes <= room && (getline pair <ids) > 0 {
    room -= bytes
    print "copy", seconds, $1, pair
}' room="$(room)" ids="$work/ids" seconds="$copy_seconds" | call >"$work/copied"
! error=$(grep -m 1 -v -e '^copied ' -e '^ended$' "$work/copied") || give_up "$error"
cat "$work/copied"
