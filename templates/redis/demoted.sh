#!/bin/sh
# Made by the deploy. Sentinel runs this script on each Redis host after a failover, with the arguments
# GROUP ROLE STATE FROM_ADDRESS FROM_PORT TO_ADDRESS TO_PORT. The script acts only on the former primary.
#
# Until Sentinel reconfigures it, ten or more seconds later, the former primary would accept writes that are then lost.
# So this script makes it a replica at once, and disconnects its clients. A hung Redis would never close its clients'
# connections, so the script kills it, and systemd restarts it.
conf="{{ redis_settings }}"
grep -qxF "replica-announce-ip $4" "$conf" || exit 0
# Do nothing while hand-over.sh holds this lock. hand-over.sh demotes the primary itself, but first waits until all
# Sentinels know the new primary, because a disconnected app may query any of them.
exec 8<"$conf"
flock -n 8
[ $? -ne 1 ] || exit 0
sentinel_conf="{{ sentinel_conf }}"
redis_cli="{{ redis_cli }}"
user=$(sed -n "s/^sentinel auth-user $1 \(.*\)/\1/p" "$sentinel_conf" | tr -d '"')
REDISCLI_AUTH=$(sed -n "s/^sentinel auth-pass $1 \(.*\)/\1/p" "$sentinel_conf" | tr -d '"')
export REDISCLI_AUTH
# If TLS is enabled, both Redis and Sentinel require it. The certificate file also contains the hosts' shared CA.
tls=$(sed -n 's/^tls-cert-file "*\([^"]*\)"*$/--tls --cacert \1/p' "$sentinel_conf")
port=$5
ask() { # ask [COMMAND]: sends COMMAND, or else standard input, to the local Redis; kills Redis if it hangs
    # shellcheck disable=SC2086
    timeout 1 "$redis_cli" $tls --user "$user" -p "$port" "$@" || [ $? -ne 124 ] ||
        kill -9 "$(cat "{{ redis_pid_file }}")"
}

# Skip SLAVEOF if the former primary has a full disk (MISCONF). It would request a full resync every second, and delay
# the resyncs of the other replicas. Sentinel makes it a replica ten seconds later, after those resyncs.
case $(ask ping) in
*MISCONF*) follow= ;;
*) follow="SLAVEOF $6 $7" ;;
esac
printf '%s\n' MULTI ${follow:+"$follow" "CONFIG REWRITE"} "CLIENT KILL TYPE normal" \
    "CLIENT KILL TYPE pubsub" "CLIENT UNPAUSE" EXEC | ask
