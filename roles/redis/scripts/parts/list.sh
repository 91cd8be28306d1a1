# shellcheck shell=sh disable=SC2154,SC2086
# Prints the keys that begin with key_prefix, without that prefix, and then "complete". A replica prints nothing,
# because it may lag behind. `client` is $redis_cli with its options, which contain no spaces.
list_sessions() {
    [ "$(timeout 5 $client ping)" = PONG ] || return 1
    ! $client info replication | grep -q '^role:slave' || return 0
    keys=$($client --scan --pattern "$key_prefix*") || return 1
    printf '%s\n' "$keys" | cut -c "$((${#key_prefix} + 1))-"
    echo complete
}
