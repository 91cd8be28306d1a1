#!/bin/sh
# Made by the deploy. Makes another Redis host the primary without losing writes.
# Usage: hand-over.sh [ADDRESS of the new primary]
# systemd runs this script without an address before it stops Redis. The script then acts only if this host is the
# primary, and lets Sentinel choose the new primary.
#
# After a plain SENTINEL FAILOVER, the old primary would accept writes until it is demoted, and those writes would be
# lost. So this script pauses writes, waits for the replicas to catch up, and only then starts the failover.
set -u
conf="{{ sentinel_conf }}"
# hand-over.sh holds a lock (flock) on the Redis configuration file below. The lock disables demoted.sh, a hook that
# Sentinel runs after every failover. That hook would demote the old primary too early, before all Sentinels know the
# new primary.
lock="{{ redis_settings }}"
redis_cli="{{ redis_cli }}"
limit=15
# The maximum time for which the old primary pauses writes. The pause must outlast the failover, or the old primary
# would acknowledge writes that are then lost. The app's writes may time out during the pause.
pause_ms=20000
chosen=${1:-}
required=

setting() { sed -n "s/^sentinel $1 //p" "$conf" | tr -d '"'; }

group=$(setting monitor | cut -d' ' -f1)
[ -n "$group" ] || exit 0
port=$(setting monitor | cut -d' ' -f3)
# The TLS options of redis-cli, for both Redis and Sentinel; empty without TLS. The host's certificate file can serve as
# --cacert, because the file also contains the CA that all Redis hosts share.
tls=$(sed -n 's/^tls-cert-file "*\([^"]*\)"*$/--tls --cacert \1/p' "$conf")
sentinel_port=$(sed -n 's/^\(tls-\)*port \([1-9].*\)/\2/p' "$conf")
user=$(setting "auth-user $group")
REDISCLI_AUTH=$(setting "auth-pass $group")
export REDISCLI_AUTH

ask() { # ask ADDRESS [COMMAND...]: sends COMMAND, or else standard input, to the Redis at ADDRESS
    address=$1
    shift
    # shellcheck disable=SC2086
    timeout 2 "$redis_cli" $tls --user "$user" -h "$address" -p "$port" "$@" 2>/dev/null | tr -d '\r'
}

ask_sentinel() {
    # shellcheck disable=SC2086
    timeout 2 "$redis_cli" $tls --user "$user" -h "$sentinel" -p "$sentinel_port" sentinel "$@" 2>/dev/null
}

is_primary() { ask "$1" role | head -n 1 | grep -qx master; } # is_primary ADDRESS

primary_of_sentinel() { ask_sentinel get-master-addr-by-name "$group" | head -n 1; }

# Queries the Sentinels, and fails if none responds. Sets three variables:
# - `sentinels`: the addresses of all Sentinels that respond.
# - `sentinel`: the Sentinel that ask_sentinel uses. This is the local Sentinel if it responds.
# - `primary`: the address of the current primary, according to that Sentinel.
find_sentinels() {
    sentinels=
    for sentinel in 127.0.0.1 $(setting "known-sentinel $group" | cut -d' ' -f1); do
        [ -z "$(primary_of_sentinel)" ] || sentinels="$sentinels $sentinel"
    done
    # shellcheck disable=SC2086
    set -- $sentinels
    sentinel=${1:-}
    primary=$([ -z "$sentinel" ] || primary_of_sentinel)
    [ -n "$primary" ]
}

await() { # await SECONDS COMMAND...: retries COMMAND until it succeeds, for up to SECONDS
    end=$(($(date +%s) + $1))
    shift
    until "$@"; do
        [ "$(date +%s)" -lt "$end" ] || return 1
        sleep 0.05
    done
}

# Exits with an error if none of the given replicas responds. When all hosts shut down at once, waiting for a replica
# would only prolong the outage.
fail_if_all_are_down() { # fail_if_all_are_down REPLICA_ADDRESSES
    for each in $1; do
        [ -z "$(ask "$each" role)" ] || return 0
    done
    [ -z "$1" ] || fail "no other Redis is left to take over from $primary"
}

# Succeeds if Sentinel knows a replica that it can promote.
#
# SENTINEL FAILOVER takes no address, and prefers the replica with the lowest replica-priority. To choose a replica, the
# deploy sets that replica's priority to 1 before running `hand-over.sh ADDRESS`. Sentinel notices the change up to ten
# seconds later. So with an ADDRESS, this function succeeds only once Sentinel reports priority 1 for that replica.
can_promote() {
    listed=$(ask_sentinel replicas "$group")
    replicas=$(echo "$listed" | sed -n '/^ip$/{ n; p; }')
    fail_if_all_are_down "$replicas"
    echo "$listed" | awk -v chosen="$chosen" -v answers="$answers" '
        { value[NR] = $0 }
        END {
            for (i = 1; i < NR; i++) {
                if (value[i] == "ip") ip = value[i + 1]
                if (value[i] == "flags") flags = value[i + 1]
                if (value[i] == "master-link-status") link = value[i + 1]
                if (value[i] != "slave-priority") continue
                eligible = flags == "slave" && (link == "ok" || !answers)
                if (eligible && (chosen == "" || (ip == chosen && value[i + 1] == 1))) found = 1
            }
            exit !found
        }'
}

# Succeeds if all online replicas have caught up. A replica that lags at the failover would need a full resync. The
# replicas are queried directly, because the offsets that the primary reports for them are up to a second old.
replicas_have_all_writes() {
    found=$(ask "$primary" info replication)
    taken=$(echo "$found" | sed -n 's/^master_repl_offset://p')
    replicas=$(echo "$found" | sed -n 's/^slave[0-9]*:ip=\([^,]*\),.*state=online.*/\1/p')
    [ -n "$replicas" ] || return 1
    for replica in $replicas; do
        has=$(ask "$replica" info replication | sed -n 's/^slave_repl_offset://p')
        [ "${has:-0}" -ge "$taken" ] || return 1
    done
}

has_been_promoted() {
    for replica in $replicas; do
        ! is_primary "$replica" || { promoted=$replica && return 0; }
    done
    fail_if_all_are_down "$replicas"
    return 1
}

# Succeeds if all Sentinels report the new primary. Ignores Sentinels that have stopped, since no app can query them.
sentinels_know_promoted() {
    [ "$(primary_of_sentinel)" = "$promoted" ] || return 1
    for each in $sentinels; do
        case $(sentinel=$each && primary_of_sentinel) in
        "$promoted" | '') ;;
        *) return 1 ;;
        esac
    done
}

require_replicas() { # require_replicas NUMBER
    [ -z "$required" ] || ask "$primary" config set min-replicas-to-write "$1" >/dev/null
}

fail() {
    require_replicas "$required"
    ask "$primary" client unpause >/dev/null
    echo "$*"
    exit 1
}

exec 9<"$lock" && flock -w "$limit" 9
[ -n "$chosen" ] || is_primary 127.0.0.1 || exit 0
find_sentinels || {
    echo "no Sentinel answers, so no other Redis host can become the primary"
    exit 1
}
[ "$primary" != "$chosen" ] || exit 0
answers=$([ "$(ask "$primary" ping)" = PONG ] && echo 1 || echo 0)
await "$limit" can_promote || fail "no replica can take over from $primary"
if [ "$answers" = 1 ]; then
    ask "$primary" client pause "$pause_ms" write >/dev/null
    await 2 replicas_have_all_writes || fail "the replicas can't keep up with $primary"
    # Set min-replicas-to-write to 0 during the failover, and remember the previous value. The old primary is about to
    # lose its replicas. With a value above 0, the app's writes would then fail instead of waiting.
    required=$(ask "$primary" config get min-replicas-to-write | sed -n '2 { /^[0-9]/p; }')
    require_replicas 0
fi
reply=$(ask_sentinel failover "$group")
[ "$reply" = OK ] || fail "Sentinel did not start a failover ($reply)"
await "$limit" has_been_promoted || fail "no replica became the primary within $limit s"
# Point the other replicas at the new primary now. Sentinel would do so only a second later. In that second, a replica
# could receive more data from the old primary, if only a PING. The new primary lacks that data, so the replica would
# need a full resync.
others=$(echo "$replicas" | grep -vxF "$promoted")
for other in $others; do
    ask "$other" slaveof "$promoted" "$port" >/dev/null &
done
wait
# Wait until all Sentinels know the new primary. Only then demote the old primary and disconnect its clients. The
# disconnected app may query any Sentinel for the primary's address. An outdated Sentinel would send the app back to the
# old primary, which rejects writes once it is a replica.
await "$limit" sentinels_know_promoted
known=$?
printf '%s\n' MULTI "SLAVEOF $promoted $port" "CLIENT KILL TYPE normal" "CLIENT KILL TYPE pubsub" \
    "CLIENT UNPAUSE" EXEC | ask "$primary" >/dev/null
[ "$known" = 0 ] || fail "not all Sentinels knew the primary $promoted within $limit s"
require_replicas "$required"
# Save the new roles in each redis.conf. Sentinel does this too, but not for a host whose own Sentinel is down.
for other in $others $primary; do
    ask "$other" config rewrite >/dev/null
done
# Give the app time to look up the new primary, because this host's Sentinel may be stopped next.
sleep 1
