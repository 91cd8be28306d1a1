#!/bin/bash
# Made by the deploy. Closes the app's connections to a former Redis primary after a failover. If the former primary
# hangs or is unreachable, these connections may stay open, and the app would continue to use them.
#
# This script queries all Sentinels for the primary's address several times a second. Once a majority reports the same
# address, the script closes the connections to all other Redis hosts. The app then looks up the primary and reconnects.
#
# The script also closes connections to Sentinels that don't respond. The app queries the Sentinels one at a time, so a
# hung Sentinel would delay the lookup.
set -u
IFS=, read -ra nodes <<<"${SPRING_DATA_REDIS_SENTINEL_NODES:-}"
set -- "${nodes[@]}"
count=$#
# Exit if there are no Sentinels. The site then has a single Redis, so the primary never changes.
[ "$count" -gt 0 ] || exit 0
export REDISCLI_AUTH=$SPRING_DATA_REDIS_SENTINEL_PASSWORD
# With TLS, write the certificate of the Redis hosts' CA to a PEM file. The app's environment variable holds the
# certificate on a single line, and redis-cli can't parse that format.
authority=${SPRING_SSL_BUNDLE_PEM_SESSIONCLUSTER_TRUSTSTORE_CERTIFICATE:-} tls=()
if [ -n "$authority" ]; then
    tls=(--tls --cacert /tmp/authority.pem)
    printf '%s\n' "$authority" | sed 's/ *\(-----[A-Z ]*-----\) */\n\1\n/g' | fold -w 64 >"${tls[2]}"
fi
# The seconds between two queries to a Sentinel. Each response also reaches this script that much later, because
# redis-cli prints a response only when it sends the next query.
pause=0.25
# The following durations are in microseconds.
# - check_interval: the time between two evaluations of the Sentinels' responses.
# - max_silence: a Sentinel counts as down if it hasn't responded for this long.
# - grace_period: the delay between finding a connection to close and closing it. A forced close makes a request fail,
#   and the delay avoids that in two cases:
#   1. In a planned failover, the former primary disconnects the app cleanly in the meantime (hand-over.sh).
#   2. The app has found the new primary before this script has, so the connection turns out to be correct.
check_interval=500000 max_silence=1000000 grace_period=1000000
# - alert_period: for this long after the primary or the set of responding Sentinels has changed, every evaluation
#   searches for connections to close. The app may reconnect to a wrong Redis until all Sentinels know the new primary.
# - search_interval: the time between two searches outside the alert period. Searches are less frequent then, because
#   each search starts processes.
alert_period=30000000 search_interval=5000000
declare -A named heard wrong

address_of() { # address_of NODE: sets `address` to NODE's IP address; printing the result would need a subshell
    address=${1%:*}
    address=${address#[}
    address=${address%]}
}

ask() { # ask NODE: queries the Sentinel NODE forever, and prints `NODE PRIMARY_ADDRESS` for each response
    address_of "$1"
    # A single redis-cli process repeats the query. Restart that process every 60 s, so that it doesn't keep waiting on
    # a connection to a host that has disappeared.
    while :; do
        timeout --foreground 60 redis-cli "${tls[@]}" --csv -r -1 -i "$pause" --user "$SPRING_DATA_REDIS_SENTINEL_USERNAME" \
            -h "$address" -p "${1##*:}" \
            sentinel get-master-addr-by-name "$SPRING_DATA_REDIS_SENTINEL_MASTER" 2>/dev/null |
            while IFS='",' read -r begin primary _; do
                [ -n "$begin" ] || echo "$1 $primary"
            done
        sleep "$pause"
    done
}

find_primary() { # sets `primary` to the address that a majority reports, and `silent` to the unresponsive Sentinels
    local -A votes=()
    primary='' silent=()
    for node in "${nodes[@]}"; do
        if ((now - heard[$node] > max_silence)); then
            silent+=("$node")
        elif [ -n "${named[$node]}" ]; then
            votes[${named[$node]}]=$((${votes[${named[$node]}]:-0} + 1))
            ((2 * votes[${named[$node]}] <= count)) || primary=${named[$node]}
        fi
    done
}

end_others() {
    local filter='' ports='' from
    local -A found=()
    for node in "${nodes[@]}"; do
        address_of "$node"
        [ "$address" = "$primary" ] || filter+=" or dst [$address]:$REDIS_PORT"
    done
    for node in "${silent[@]}"; do
        address_of "$node"
        filter+=" or dst [$address]:${node##*:}"
    done
    while read -r _ _ from _; do
        found[$from]=${wrong[$from]:-$now}
        ((now - found[$from] < grace_period)) || ports+=" or sport = :${from##*:}"
    done < <(ss -Htn state established "( ${filter# or } )")
    wrong=()
    for from in "${!found[@]}"; do
        wrong[$from]=${found[$from]}
    done
    [ -n "$ports" ] || return 0
    ended=$(ss -HKtn state established "( ${filter# or } ) and ( ${ports# or } )")
    [ -z "$ended" ] || echo "closed connections: $ended"
}

checked=${EPOCHREALTIME/[.,]/}
changed=$checked searched=$checked before=
for node in "${nodes[@]}"; do
    named[$node]='' heard[$node]=$checked
done
while read -r node primary; do
    now=${EPOCHREALTIME/[.,]/}
    named[$node]=$primary heard[$node]=$now
    ((now - checked < check_interval)) || {
        checked=$now
        find_primary
        [ "$before" = "$primary ${silent[*]}" ] || { before="$primary ${silent[*]}" && changed=$now; }
        [ -z "$primary" ] || ((now - changed > alert_period && now - searched < search_interval)) || {
            searched=$now
            end_others
        }
    }
done < <(
    for node in "${nodes[@]}"; do
        ask "$node" &
    done
    wait
)
