# shellcheck shell=sh
# Records the result of a backup for the `status` command and the metrics. Needs no lock, because no other command
# writes these files.
. engine/scripts/parts/common.sh

[ -d "$state" ] || exit 0
printf '%s\n' "$error" | place_input "$state/backup-error" 0644
[ -n "$name" ] || exit 0
{
    echo "backup_time $(now)"
    echo "backup_untested $untested"
    # Keep the last 1000 backup names, and append the new name. The kit deletes an old backup only if its name is in
    # this list. The setting keep_backups can be as high as 1000. With a shorter list, a name could drop out before the
    # backup is due for deletion, and that backup would never be deleted.
    grep -s '^backup ' "$state/backups" | tail -n 1000
    echo "backup $name"
} | place_input "$state/backups" 0644
