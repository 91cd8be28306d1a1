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
        poll_sleep
    done
}

# Prints the last lines that a unit has logged. Java stack frames are omitted, since they would displace the exception's
# message. Before systemd 254, `journalctl --since ... -n` prints the first lines instead of the last, so this function
# uses `tail`.
last_lines() { # last_lines UNIT SINCE: prints the end of the unit's log; SINCE is a Unix time
    journalctl -q -u "$1" --since "@$2" -o cat | grep -v '^[[:space:]]*at ' | tail -n 12
}

# Ensures that only one step (a script that changes the host) runs at a time for this app. Two locks are involved.
#
# First, the function waits for a flock, which the script then holds until it ends. A step can outlive a deploy whose
# control machine has died. The flock makes the next deploy wait for that step.
#
# Second, the function checks the deploy lock, which a kit command holds across all its steps. If the command that sent
# this script has lost the deploy lock, the script exits.
wait_for_other_runs() { # wait_for_other_runs STATE_FOLDER SECONDS
    mkdir -p "$1"
    [ -e "$1/step" ] || : >"$1/step"
    exec 9<"$1/step"
    flock -w "$2" 9 || {
        say "a step of another run is still running on this host after $2 s." \
            "If it waits for a database migration, let that end, and run the command again."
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
