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
    # Append the new name to the list of this site's backups. The cleanup of old backups deletes only listed files,
    # because other sites may use the same backup folder. Each name must therefore remain listed until its file is
    # deleted. 1000 earlier names are enough, because the setting keep_backups is at most 1000.
    grep -s '^backup ' "$state/backups" | tail -n 1000
    echo "backup $name"
} | place_input "$state/backups" 0644
