# shellcheck shell=sh disable=SC2154,SC2086
# Prints the Redis keys that begin with key_prefix, without that prefix, and then the line "complete". On a replica, the
# function prints nothing, because the replica's keys may be out of date.
#
# `client` is $redis_cli with its options. It is expanded without quotes, so no option may contain a space.
list_sessions() {
    [ "$(timeout 5 $client ping)" = PONG ] || return 1
    ! $client info replication | grep -q '^role:slave' || return 0
    keys=$($client --scan --pattern "$key_prefix*") || return 1
    printf '%s\n' "$keys" | cut -c "$((${#key_prefix} + 1))-"
    echo complete
}
