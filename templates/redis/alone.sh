#!/bin/sh
# Made by the deploy. Keeps the apps from using this host's Sentinel while a network partition isolates the host.
# Sentinel runs this script with the arguments EVENT DETAILS when another host becomes unreachable or reachable again.
#
# An isolated Sentinel doesn't learn of a failover, so it would direct the apps to a Redis that rejects writes. To
# prevent that, this script disables the apps' ACL users in the local Sentinel, and disconnects the clients of the local
# Redis. The apps then query the next Sentinel. When the partition ends, the script enables the users again.
#
# The host counts as isolated ("alone") if both of these conditions hold:
# 1. The local Sentinel can't reach a quorum of Sentinels.
# 2. At least half of the Redis servers are unreachable too.
# The first condition isn't enough, because the other Sentinels may simply have stopped. In that case, the local
# Sentinel still knows the correct primary.
case $1 in
+sdown | -sdown) ;;
*) exit 0 ;;
esac
conf="{{ sentinel_conf }}"
redis_cli="{{ redis_cli }}"
setting() { sed -n "s/^sentinel $1 //p" "$conf" | tr -d '"'; }
group=$(setting monitor | cut -d' ' -f1)
port=$(setting monitor | cut -d' ' -f3)
user=$(setting "auth-user $group")
REDISCLI_AUTH=$(setting "auth-pass $group")
export REDISCLI_AUTH
# The TLS options of redis-cli, for both Redis and Sentinel; empty without TLS. The host's certificate file can serve as
# --cacert, because the file also contains the CA that all Redis hosts share.
tls=$(sed -n 's/^tls-cert-file "*\([^"]*\)"*$/--tls --cacert \1/p' "$conf")
sentinel_port=$(sed -n 's/^\(tls-\)*port \([1-9].*\)/\2/p' "$conf")
# shellcheck disable=SC2086
ask() { timeout 1 "$redis_cli" $tls --user "$user" -p "$@"; } # ask PORT [COMMAND...]
ask_sentinel() { ask "$sentinel_port" "$@" | tr -d '\r'; }

app_users() { ask_sentinel acl users | grep -vx "default\|$user"; }

reaches_most_redis() {
    flags=$({
        ask_sentinel sentinel master "$group"
        ask_sentinel sentinel replicas "$group"
    } | sed -n '/^flags$/{ n; p; }')
    down=$(echo "$flags" | grep -c down)
    [ $((2 * down)) -lt "$(echo "$flags" | grep -c .)" ]
}

find_state() {
    case $(ask_sentinel sentinel ckquorum "$group" 2>&1) in
    OK*) echo known ;;
    *NOQUORUM*) reaches_most_redis && echo known || echo alone ;;
    esac
}

# Repeat until the state no longer changes. If several hosts fail at once, Sentinel runs one instance of this script for
# each failed host. Without the repeated check, the last instance to finish could leave an outdated state in effect.
done=none
until state=$(find_state) && [ "$state" = "$done" ]; do
    case $state in
    known) app_users | sed 's/.*/ACL SETUSER & on/' | ask_sentinel >/dev/null ;;
    alone)
        app_users | sed 's/.*/ACL SETUSER & off\nCLIENT KILL USER &/' | ask_sentinel >/dev/null
        echo CLIENT KILL TYPE normal | ask "$port" >/dev/null
        ;;
    esac
    done=$state
done
