# shellcheck shell=sh disable=SC2154
# Functions that restore files after a failure, and that make the host revert an unconfirmed change.

# Backs up files and links before a change, so that put_back can restore them. If a path doesn't exist yet, put_back
# will delete it.
keep() { # keep PATH...
    for path in "$@"; do
        printf '%s\n' "$path" >>"$work/kept.paths"
        [ -e "$path" ] || [ -L "$path" ] || continue
        [ -d "$work/kept${path%/*}" ] || mkdir -p "$work/kept${path%/*}"
        cp -pP "$path" "$work/kept$path"
    done
}

put_back() {
    while read -r path; do
        # Leave an unchanged file alone, because a full disk has no room for its copy.
        if [ ! -L "$path" ] && [ ! -L "$work/kept$path" ] && cmp -s "$work/kept$path" "$path"; then
            chmod --reference="$work/kept$path" "$path" && continue
        fi
        # Restore the file atomically, by renaming a temporary copy in the same folder. The name of the copy starts with
        # a dot, so that nginx doesn't load the copy if the folder is sites-enabled.
        sibling=${path%/*}/.${path##*/}.kept
        if [ -e "$work/kept$path" ] || [ -L "$work/kept$path" ]; then
            cp -pP "$work/kept$path" "$sibling" && mv -T "$sibling" "$path"
        else
            rm -f "$path"
        fi || say "$path could not be restored: restore it by hand."
    done <"$work/kept.paths"
}

# A change that could lock out the operators is made as a trial, like "commit confirmed" on a router. A timer reverts
# the change unless the kit opens a new SSH connection and runs confirm.sh in time.
#
# The timer and the trial's folder in /run don't survive a reboot. If a reboot must also undo the unconfirmed change,
# the caller has to arrange that, for example by writing the permanent files only on confirmation.

begin_trial() { # begin_trial FOLDER SECONDS REVERT KEEP: call before the change
    # REVERT is the shell code that undoes the change, and KEEP is the shell code that makes it permanent.
    trial=$1
    unit_on_trial=session-cluster-trial-$(basename "$trial")
    systemctl stop "$unit_on_trial.timer" 2>/dev/null || true
    # The revert script of an earlier trial may still be running, and could undo the new change. Wait for it to end.
    while systemctl is-active --quiet "$unit_on_trial.service"; do sleep 0.1; done
    rm -rf "$trial" "$trial.over"
    place "$trial/take-back.sh" 0700 "$3"
    place "$trial/keep.sh" 0700 "$4"
    systemd-run --quiet --collect --unit="$unit_on_trial" --on-active="$2" \
        --timer-property=AccuracySec=100ms \
        /bin/sh -c "mv -T $trial $trial.over && { sh $trial.over/take-back.sh; rm -rf $trial.over; }"
}
