# shellcheck shell=sh
# Records the result of a backup for the status and the metrics. Needs no lock: no other command writes these files.
. engine/scripts/parts/common.sh

[ -d "$state" ] || exit 0
printf '%s\n' "$error" | place_input "$state/backup-error" 0644
[ -n "$name" ] || exit 0
{
    echo "backup_time $(now)"
    echo "backup_untested $untested"
    # Keep more names than the highest allowed value of keep_backups.
    grep -s '^backup ' "$state/backups" | tail -n 1000
    echo "backup $name"
} | place_input "$state/backups" 0644
