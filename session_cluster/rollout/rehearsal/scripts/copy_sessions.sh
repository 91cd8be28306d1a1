# shellcheck shell=sh
# Copies a sample of the live sessions inside Redis, to test a release on the copies. Each session is copied twice, to a
# pair of IDs from `new_ids`. Prints the pairs that were used.
. engine/scripts/parts/common.sh
. rollout/rehearsal/scripts/parts/copies.sh

# Prints how many bytes the copies may use: half of the memory that is free below 80 % of maxmemory, and at most
# `most_bytes`. At 80 %, the kit starts to delete cache entries, and a full Redis would evict real sessions.
room() {
    redis info memory | awk '$1 == "used_memory" { used = $2 } $1 == "maxmemory" { limit = $2 }
        END { free = (0.8 * limit - used) / 2; printf "%.0f", (limit && free < most ? free : most) }' \
        FS=: most="$most_bytes"
}

# Prints the sessions in order of priority, by interleaving three lists: the most recent sessions, the most recent
# session for each set of attribute names, and sessions spread evenly over the range of sizes.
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
# Redis needs up to 1 KB extra for a session's key and fields. Skip a session if its two copies would take more than
# half of the remaining room.
candidates | awk '{ bytes = 2 * ($3 + 1024) } !seen[$1]++ && 2 * bytes <= room && (getline pair <ids) > 0 {
    room -= bytes
    print "copy", seconds, $1, pair
}' room="$(room)" ids="$work/ids" seconds="$copy_seconds" | call >"$work/copied"
! error=$(grep -m 1 -v -e '^copied ' -e '^ended$' "$work/copied") || give_up "$error"
cat "$work/copied"
