#!/bin/sh
# Made by the deploy. Sentinel runs this script with the arguments EVENT DETAILS when a host becomes unreachable or
# reachable again.
# A Sentinel that is cut off from the majority can't know the current primary, and would direct apps to a Redis that
# rejects writes. So this script disables the apps' users in that Sentinel until the majority is reachable again, which
# makes the apps query the next Sentinel. If only the other Sentinels are down and most Redis servers are reachable,
# this Sentinel still knows the primary, and the users remain enabled.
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
# If TLS is enabled, both Redis and Sentinel require it. The certificate file also contains the hosts' shared CA.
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

# If several hosts fail at once, one instance of this script runs for each of them, and the last instance to act may
# have read an outdated state. So each instance checks the state again after it has acted.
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
