# shellcheck shell=sh disable=SC2154
# Setup and functions for the scripts that change a host.
set -eu
. engine/scripts/parts/basics.sh
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# Ignore SIGPIPE, so that the script finishes even if the control machine has disconnected.
trap '' PIPE

say() { printf '%s\n' "$*" 2>/dev/null || true; }

now() { date +%s; }

await() { # await SECONDS COMMAND...: retries COMMAND until it succeeds, and fails after SECONDS
    limit=$(($(now) + $1))
    shift
    until "$@"; do
        [ "$(now)" -lt "$limit" ] || return 1
        rest
    done
}

# This uses tail because, before systemd 254, `journalctl --since ... -n` prints the first lines instead of the last.
# Stack frames are omitted, since they would displace the exception's message.
last_lines() { # last_lines UNIT SINCE: prints the end of the unit's log; SINCE is a Unix time
    journalctl -q -u "$1" --since "@$2" -o cat | grep -v '^[[:space:]]*at ' | tail -n 12
}

# Waits until no other step (a script that changes the host) is running for this app. For example, a step of an earlier
# deploy may still be running after its control machine has died. The function then exits the script unless the calling
# command still holds the deploy lock.
#
# Steps exclude each other with a flock, which is separate from the deploy lock and is held until the script ends. So
# even a command that takes over the deploy lock in the meantime must wait for this script.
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

place() { # place FILE MODE TEXT: replaces FILE atomically
    printf '%s' "$3" | place_input "$1" "$2"
}

place_decoded() { # place_decoded FILE MODE TEXT: like place, but TEXT is base64-encoded
    printf '%s' "$3" | base64 -d | place_input "$1" "$2"
}

place_input() { # place_input FILE MODE: like place, but reads from standard input
    (
        umask 077
        mkdir -p "$(dirname "$1")"
        cat >"$1.new"
        chmod "$2" "$1.new"
        # Keep the mtime of an unchanged file, because systemd uses it to decide if units need a daemon-reload.
        ! cmp -s "$1.new" "$1" || touch -r "$1" "$1.new"
        # Without sync, a power cut could leave an empty file.
        sync "$1.new"
        mv "$1.new" "$1"
    )
}
