# shellcheck shell=sh disable=SC2154
# Restoring files after a failure, and changes that the host reverts by itself.

# Copies files and links before a change, to restore them if it fails; also records which ones are missing.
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
        # nginx reads every file in sites-enabled except hidden ones.
        sibling=${path%/*}/.${path##*/}.kept
        if [ -e "$work/kept$path" ] || [ -L "$work/kept$path" ]; then
            cp -pP "$work/kept$path" "$sibling" && mv -T "$sibling" "$path"
        else
            rm -f "$path"
        fi || say "$path could not be restored: restore it by hand."
    done <"$work/kept.paths"
}

# A change that could lock out the operators is on trial: the host reverts it unless it is confirmed through
# a new connection in time. Routers call that "commit confirmed". The trial's files are in /run only, so
# a host that reboots meanwhile comes up as before.

begin_trial() { # begin_trial FOLDER SECONDS REVERT KEEP: call before the change
    # REVERT and KEEP are shell scripts.
    trial=$1
    unit_on_trial=session-cluster-trial-$(basename "$trial")
    systemctl stop "$unit_on_trial.timer" 2>/dev/null || true
    # Otherwise the previous revert could undo the next change.
    while systemctl is-active --quiet "$unit_on_trial.service"; do sleep 0.1; done
    rm -rf "$trial" "$trial.over"
    place "$trial/take-back.sh" 0700 "$3"
    place "$trial/keep.sh" 0700 "$4"
    systemd-run --quiet --collect --unit="$unit_on_trial" --on-active="$2" \
        --timer-property=AccuracySec=100ms \
        /bin/sh -c "mv -T $trial $trial.over && { sh $trial.over/take-back.sh; rm -rf $trial.over; }"
}
