# shellcheck shell=sh
# Removes Sentinel from the last remaining Redis host, once the app servers connect to that Redis directly.
. engine/scripts/parts/common.sh
. redis/scripts/parts/sentinel_host.sh
. redis/scripts/parts/redis_cli.sh
wait_for_other_runs "$redis_state" "$busy_timeout"
systemctl disable --quiet --now "$sentinel_service"
# Sentinels may still be running on hosts that were removed from the cluster, and could turn this Redis into a replica.
# Lock those Sentinels out by deleting their Redis user.
REDISCLI_AUTH=$(cat "$redis_admin_password_file")
export REDISCLI_AUTH
# shellcheck disable=SC2046
printf '%s\n' "ACL DELUSER $sentinel_user" 'CONFIG SET masterauth ""' 'CONFIG SET masteruser ""' \
    "CONFIG REWRITE" | "$redis_cli" $(redis_options "$port") >"$work/said"
delete_sentinel_files
systemctl daemon-reload
