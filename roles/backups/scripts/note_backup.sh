# shellcheck shell=sh
# Remembers the result of a backup for the status and the metrics. Needs no lock: no run writes these files.
. engine/scripts/parts/common.sh

[ -d "$state" ] || exit 0
[ -z "$is_made" ] || now | place_input "$state/backup-time" 0644
printf '%s\n' "$error" | place_input "$state/backup-error" 0644
