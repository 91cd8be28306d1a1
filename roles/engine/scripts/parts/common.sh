# shellcheck shell=sh disable=SC2154
# Shared by all scripts that change a host.
set -eu
. engine/scripts/parts/basics.sh
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# Finish even if the control machine has disconnected.
trap '' PIPE

say() { printf '%s\n' "$*" 2>/dev/null || true; }

now() { date +%s; }

await() { # await SECONDS COMMAND...: repeats it until it succeeds
    limit=$(($(now) + $1))
    shift
    until "$@"; do
        [ "$(now)" -lt "$limit" ] || return 1
        rest
    done
}

# Before systemd 254, journalctl's own -n prints the first lines since a time, not the last. Stack frames
# are left out, since they would displace the exception's message.
last_lines() { # last_lines UNIT SINCE: the end of its log; SINCE is a Unix time
    journalctl -q -u "$1" --since "@$2" -o cat | grep -v '^[[:space:]]*at ' | tail -n 12
}

# A step of a run whose control machine died may still be running here, so the next step waits for it.
# Only then does it check the deploy lock: a run that takes the lock from now on waits until this step
# has ended.
wait_for_other_runs() { # wait_for_other_runs STATE_FOLDER SECONDS
    mkdir -p "$1"
    [ -e "$1/step" ] || : >"$1/step"
    exec 9<"$1/step"
    flock -w "$2" 9 || {
        say "a step of another run is still running on this host after $2 s"
        return 1
    }
    refuse_without_lock "$lock_id"
}

place() { # place FILE MODE TEXT: replaces it atomically
    printf '%s' "$3" | place_input "$1" "$2"
}

place_decoded() { # place_decoded FILE MODE TEXT: the same with a base64-encoded text
    printf '%s' "$3" | base64 -d | place_input "$1" "$2"
}

place_input() { # place_input FILE MODE: the same with standard input
    (
        umask 077
        mkdir -p "$(dirname "$1")"
        cat >"$1.new"
        chmod "$2" "$1.new"
        # An unchanged file keeps its time: systemd uses it to decide if units need a daemon-reload.
        ! cmp -s "$1.new" "$1" || touch -r "$1" "$1.new"
        # Without sync, a power cut could leave an empty file.
        sync "$1.new"
        mv "$1.new" "$1"
    )
}
