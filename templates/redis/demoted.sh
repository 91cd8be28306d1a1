#!/bin/sh
# Made by the deploy. Turns the former primary into a replica right after a failover, and disconnects its clients.
# Sentinel would reconfigure the former primary only ten or more seconds later. Any writes that the former primary
# accepted in that time would be lost.
#
# If the former primary hangs, this script kills it, because a hung Redis never closes its clients' connections. systemd
# then restarts Redis.
#
# Sentinel runs this script on every Redis host, but the script acts only on the host of the former primary.
# Arguments: GROUP ROLE STATE FROM_ADDRESS FROM_PORT TO_ADDRESS TO_PORT
conf="{{ redis_settings }}"
grep -qxF "replica-announce-ip $4" "$conf" || exit 0
# Exit if hand-over.sh, the script for planned failovers, has locked the configuration file. hand-over.sh demotes the
# former primary itself, once all Sentinels know the new primary. If the app were disconnected earlier, an outdated
# Sentinel could send the app back to the former primary.
exec 8<"$conf"
flock -n 8
[ $? -ne 1 ] || exit 0
sentinel_conf="{{ sentinel_conf }}"
redis_cli="{{ redis_cli }}"
user=$(sed -n "s/^sentinel auth-user $1 \(.*\)/\1/p" "$sentinel_conf" | tr -d '"')
REDISCLI_AUTH=$(sed -n "s/^sentinel auth-pass $1 \(.*\)/\1/p" "$sentinel_conf" | tr -d '"')
export REDISCLI_AUTH
# The TLS options of redis-cli, for both Redis and Sentinel; empty without TLS. The host's certificate file can serve as
# --cacert, because the file also contains the CA that all Redis hosts share.
tls=$(sed -n 's/^tls-cert-file "*\([^"]*\)"*$/--tls --cacert \1/p' "$sentinel_conf")
port=$5
ask() { # ask [COMMAND]: sends COMMAND, or else standard input, to the local Redis; kills Redis if it hangs
    # shellcheck disable=SC2086
    timeout 1 "$redis_cli" $tls --user "$user" -p "$port" "$@" || [ $? -ne 124 ] ||
        kill -9 "$(cat "{{ redis_pid_file }}")"
}

# Skip SLAVEOF if this Redis has a full disk (MISCONF). As a replica, it would fail to store the new primary's snapshot,
# and request another every second. These requests would delay the healthy replicas, which must also sync with the new
# primary. Leaving the demotion to Sentinel gives the healthy replicas ten seconds to sync first.
case $(ask ping) in
*MISCONF*) follow= ;;
*) follow="SLAVEOF $6 $7" ;;
esac
printf '%s\n' MULTI ${follow:+"$follow" "CONFIG REWRITE"} "CLIENT KILL TYPE normal" \
    "CLIENT KILL TYPE pubsub" "CLIENT UNPAUSE" EXEC | ask
