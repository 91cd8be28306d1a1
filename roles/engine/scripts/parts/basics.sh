# shellcheck shell=sh disable=SC2154
# Shared by all scripts, including those that don't change a host.

is_marked() { grep -qs 'Made by the deploy' "$@"; } # is_marked FILE...: the kit has made one of them

is_packaged() { # is_packaged PACKAGE FILE: the configuration file is as the package has installed it
    sum=$(md5sum <"$2" | cut -d' ' -f1)
    dpkg-query -W -f '${Conffiles}\n' "$1" 2>/dev/null | grep -qF " $2 $sum"
}

# The deploy lock of a host: reads the file that lock.sh writes.

holds() { grep -qsF "\"id\": \"$1\"" "$lock_file"; }

print_holder() { # and how many seconds ago it was renewed; prints nothing if the lock is free
    [ -e "$lock_file" ] || return 0
    # It may be released in between.
    renewed=$(stat -c %Y "$lock_file" 2>/dev/null) || return 0
    held=$(cat "$lock_file" 2>/dev/null) || return 0
    echo "lock_age $(($(date +%s) - renewed))"
    echo "lock $held"
}

refuse_without_lock() { # refuse_without_lock ID
    holds "$1" || {
        echo "lost the deploy lock"
        exit 3
    }
}

# Between two checks, a waiting script sleeps for `interval` seconds, plus three times as long as a slow check
# took: on a slow host, the checks would take CPU time from what the script waits for.

interval=0.2

clock() { # sets centiseconds, without starting a process
    read -r centiseconds _ </proc/uptime
    centiseconds=${centiseconds%.*}${centiseconds#*.}
}

rest() {
    clock
    took=$((centiseconds - ${rested:-$centiseconds}))
    sleep "$interval"
    [ "$took" -lt 10 ] || sleep "$((3 * took / 100)).$((3 * took / 10 % 10))"
    clock
    rested=$centiseconds
}
