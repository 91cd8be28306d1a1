# shellcheck shell=sh
# Tests a failover by killing the Redis primary on this host. Redis is kept stopped until Sentinel has promoted a
# replica, or until a timeout. Sentinel's first leader election can fail, which delays the failover. If systemd
# restarted Redis during that delay, no failover would take place, and the test would be inconclusive.
. engine/scripts/parts/common.sh
. redis/scripts/parts/sentinel_host.sh
wait_for_other_runs "$state" "$busy_timeout"

primary() {
    # shellcheck disable=SC2046
    REDISCLI_AUTH=$(cat "$redis_admin_password_file") timeout 2 "$redis_cli" $(sentinel_options) \
        sentinel get-master-addr-by-name "$redis_group" 2>/dev/null | head -n 1
}

is_replaced() { current=$(primary) && [ "${current:-$killed}" != "$killed" ]; }

killed=$(primary)
systemctl kill --signal=KILL "$redis_server"
systemctl stop "$redis_server"
await "$election_seconds" is_replaced || true
systemctl start "$redis_server"
