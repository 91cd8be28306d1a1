# shellcheck shell=sh disable=SC2016,SC2154
# Stops and starts the app that was started by hand, by its port. Its own files never change.

is_listening() { [ -n "$(process_at "$1")" ]; }

record_old() (
    process=$(process_at "$1")
    [ -n "$process" ] || exit 0
    umask 077
    rm -rf "$adopted/.new"
    mkdir "$adopted/.new"
    cd "$adopted/.new" || exit
    megabytes_of "$process" >mb
    unit_of "$process" >unit
    if [ -s unit ]; then
        ! systemctl is-enabled --quiet "$(cat unit)" || : >enabled
    else
        for part in cmdline environ; do cat "/proc/$process/$part" >"$part"; done
        readlink "/proc/$process/cwd" >cwd
        awk '/^[UG]id:/ { print $2 }' "/proc/$process/status" >ids
    fi
    rm -rf "${adopted:?}/$1"
    mv "$adopted/.new" "$adopted/$1"
)

disable_old() { [ ! -e "$adopted/$1/enabled" ] || systemctl disable --quiet "$(cat "$adopted/$1/unit")"; }

has_ended() { ! grep -qs '^State:[[:space:]]*[^Z[:space:]]' "/proc/$1/status"; }

stop_old() {
    [ ! -e "$adopted/$1/stopped" ] || return 0
    disable_old "$1"
    process=$(process_at "$1")
    if [ -s "$adopted/$1/unit" ]; then
        systemctl stop "$(cat "$adopted/$1/unit")"
    elif [ -n "$process" ]; then
        kill "$process"
        await "$stop_seconds" has_ended "$process" || kill -KILL "$process"
    fi
    : >"$adopted/$1/stopped"
    rm -f "$adopted/$1/draining"
}

# bash reads the environment from the file, so that no process list shows it.
start_process() {
    systemd-run --quiet --collect --unit="session-cluster-$app_name-old-$1" -p SuccessExitStatus=143 /bin/bash -c '
        cd "$0" && mapfile -d "" command <cmdline && mapfile -d "" variables <environ && mapfile -t ids <ids &&
            cd "$(cat cwd)" || exit
        setpriv=$(command -v setpriv)
        export "$${variables[@]}" 2>/dev/null
        exec "$setpriv" --reuid="$${ids[0]}" --regid="$${ids[1]}" --init-groups "$${command[@]}"
    ' "$adopted/$1"
}

start_old() {
    [ ! -e "$adopted/$1/enabled" ] || systemctl enable --quiet "$(cat "$adopted/$1/unit")"
    rm -f "$adopted/$1/draining" "$adopted/$1/stopped"
    ! is_listening "$1" || return 0
    if [ -s "$adopted/$1/unit" ]; then
        systemctl start "$(cat "$adopted/$1/unit")"
    else
        start_process "$1"
    fi
}

each_old() { # each_old FUNCTION
    for folder in "$adopted"/[0-9]*; do
        [ ! -d "$folder" ] || "$1" "${folder##*/}" || return
    done
}
