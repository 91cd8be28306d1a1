# shellcheck shell=sh
# Manages a host's deploy lock, which lets only one run (one execution of a kit command) change the host at a time.
# The lock expires if its holder doesn't renew it for lease_seconds.
#   action=take     prints `held JSON` and exits 3 if another run holds the lock; prints `abandoned JSON` if it
#                   takes over the lock of a dead run
#   action=renew    prints a message and exits 3 if the lock was lost
#   action=release  releases the lock if this run holds it
#   action=free     releases the lock whichever run holds it, and prints `freed JSON`
#   action=note     appends `entry` to effects_file, which keeps its latest lines; needs no lock
# JSON is the content of the lock file, which describes the run that took the lock.
# With release and free, `entry` is appended to the audit log unless it is empty.
set -eu
. engine/scripts/parts/basics.sh
mkdir -p "$(dirname "$lock_file")" "$(dirname "$audit_log")"
exec 8>"$lock_file.guard"
flock -w 10 8

write_audit() {
    [ -n "$1" ] || return 0
    [ -e "$rotation_file" ] || printf '%s' "$rotation" >"$rotation_file"
    (umask 027 && printf '%s\n' "$1" >>"$audit_log")
}

case "$action" in
take)
    if [ -e "$lock_file" ] && ! holds "$id"; then
        age=$(($(date +%s) - $(stat -c %Y "$lock_file")))
        if [ "$age" -lt "$lease_seconds" ] && ! { [ -n "$gone" ] && holds "$gone"; }; then
            echo "held $(cat "$lock_file")"
            exit 3
        fi
        echo "abandoned $(cat "$lock_file")"
        write_audit "{\"outcome\": \"abandoned\", \"lock\": $(cat "$lock_file")}"
    fi
    printf '%s\n' "$content" >"$lock_file.new"
    mv "$lock_file.new" "$lock_file"
    ;;
renew)
    refuse_without_lock "$id"
    touch "$lock_file"
    ;;
release)
    # A rollout creates a marker file on each server that it updates, so that the next run can detect an interruption.
    # Once the rollout is over, the caller passes the path of that file in `ended`. Otherwise, `ended` is empty.
    ! holds "$id" || rm -f "$lock_file" ${ended:+"$ended"}
    write_audit "$entry"
    ;;
free)
    [ -e "$lock_file" ] || exit 0
    echo "freed $(cat "$lock_file")"
    rm -f "$lock_file"
    write_audit "$entry"
    ;;
note)
    umask 027
    { [ ! -e "$effects_file" ] || tail -n 4999 "$effects_file"; printf '%s\n' "$entry"; } >"$effects_file.new"
    mv "$effects_file.new" "$effects_file"
    ;;
esac
