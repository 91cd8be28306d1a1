# shellcheck shell=sh disable=SC2154
# Functions that call copies.lua, the Redis script that makes and deletes copies of live sessions. The kit tests a new
# release on these copies. Session IDs are as secret as passwords, so they never appear on a command line.

# `client` is the $redis_cli command with its options. No option contains a space, so word splitting is safe.
# shellcheck disable=SC2086
redis() { $client "$@" | tr -d '\r'; }

give_up() { # give_up REPLY
    say "Redis answered: ${1:-nothing}" >&2
    exit 1
}

# Loads copies.lua into this host's Redis if that Redis is the primary. On a replica, exits the shell with status 0. The
# kit runs this code on every Redis host, because a failover can change the primary at any time.
connect_if_primary() {
    REDISCLI_AUTH=$(sh -c "$password")
    [ -z "$REDISCLI_AUTH" ] || export REDISCLI_AUTH
    ! redis info replication | grep -qx role:slave || exit 0
    loaded=$(printf '%s' "$lua" | redis -x script load)
    case "$loaded" in "" | *[!0-9a-f]*) give_up "$loaded" ;; esac
}

call() { sed "s/^/evalsha $loaded 0 $namespace /" | redis; }  # runs each input line as an action of copies.lua

scan() { # scan ACTION [ARGUMENTS]: repeats an action until it has seen all keys
    cursor=0
    while :; do
        echo "$1 $cursor ${2:-}" | call >"$work/reply"
        read -r cursor <"$work/reply" || cursor=
        case "$cursor" in "" | *[!0-9]*) give_up "$cursor" ;; esac
        tail -n +2 "$work/reply"
        [ "$cursor" != 0 ] || break
    done
}

delete_copies() {
    scan delete >"$work/deleted"
    indexed=$(awk '$3 { printf "%s ", $1 }' "$work/deleted")
    [ -z "$indexed" ] || scan unindex "$indexed"
}
