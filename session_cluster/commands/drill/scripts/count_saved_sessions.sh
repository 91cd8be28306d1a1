# shellcheck shell=sh
# Loads an uploaded backup into a temporary Redis, and prints how many of its sessions were alive and over at the
# backup's time. The live Redis gets nothing.
. engine/scripts/parts/common.sh
. redis/scripts/parts/redis_cli.sh
. commands/backups/scripts/parts/second_redis.sh
interval=0.1

wait_for_other_runs "$redis_state" "$busy_timeout"
load "$taken" none
say "$alive_count $ended_count"
