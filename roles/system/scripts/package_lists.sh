# shellcheck shell=sh
# Refreshes apt's package lists.
. engine/scripts/parts/common.sh
. system/scripts/parts/package_lists.sh
wait_for_other_runs "$state" "$busy_timeout"
refresh_package_lists "$lock_timeout"
