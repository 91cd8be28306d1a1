# shellcheck shell=sh
# Removes Sentinel from the last remaining Redis host, once the app servers connect to that Redis directly.
. engine/scripts/parts/common.sh
. redis/scripts/parts/sentinel_host.sh
. redis/scripts/parts/redis_cli.sh
wait_for_other_runs "$redis_state" "$busy_timeout"
systemctl disable --quiet --now "$sentinel_service"
# Delete Sentinel's Redis user. The Sentinels on removed hosts may still be running, and could otherwise turn this host
# into a replica.
REDISCLI_AUTH=$(cat "$redis_admin_password_file")
export REDISCLI_AUTH
# shellcheck disable=SC2046
printf '%s\n' "ACL DELUSER $sentinel_user" 'CONFIG SET masterauth ""' 'CONFIG SET masteruser ""' \
    "CONFIG REWRITE" | "$redis_cli" $(redis_options "$port") >"$work/said"
delete_sentinel_files
systemctl daemon-reload
