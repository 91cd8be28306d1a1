# shellcheck shell=sh disable=SC2154,SC2086
# Prints Redis's reply to PING, and the lines of INFO that show whether Redis has kept its keys.
#
# `client` is $redis_cli with its options. It is expanded without quotes, so no option may contain a space.
print_redis_state() {
    pong=$(timeout 3 $client ping 2>/dev/null | head -n 1)
    echo "ping ${pong%% *}"
    [ "$pong" = PONG ] || return 1
    timeout 3 $client info all 2>/dev/null | tr -d '\r' |
        sed -nE 's/^(role|master_link_status|run_id|evicted_keys):/\1 /p; s/^cmdstat_flush(all|db):calls=([0-9]+).*/flushes \2/p'
}
