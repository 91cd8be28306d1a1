# shellcheck shell=sh
# Kills this host's Redis, and keeps it stopped until Sentinel has chosen another primary. Sentinel may need a second
# election. If systemd restarted Redis before that election, the drill couldn't tell whether a failover works.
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
