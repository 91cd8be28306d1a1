# shellcheck shell=sh disable=SC2154
# Refreshes apt's package lists once no other process uses apt or dpkg; needs common.sh.
interval=0.2
# The lock files of apt and dpkg, which this script polls until all are free. The apt option DPkg::Lock::Timeout is not
# enough, because it waits only for the two locks in /var/lib/dpkg.
lists_lock=/var/lib/apt/lists/lock
locks="$lists_lock /var/cache/apt/archives/lock /var/lib/dpkg/lock-frontend /var/lib/dpkg/lock"

# Prints a process that holds one of the locks. Reads /proc/locks, because apt uses fcntl locks, which the flock command
# can't test.
holder() {
    pids=$(awk '$2 == "POSIX" { print $5 }' /proc/locks | sort -un)
    for pid in $pids; do
        descriptors=$(grep -ls 'POSIX .* WRITE' "/proc/$pid/fdinfo"/*) || true
        for descriptor in $descriptors; do
            file=$(stat -Lc %d:%i "/proc/$pid/fd/${descriptor##*/}" 2>/dev/null) || continue
            for lock in $locks; do
                [ "$file" = "$(stat -c %d:%i "$lock" 2>/dev/null)" ] || continue
                # The process may have ended by now.
                command=$(cat "/proc/$pid/comm" 2>/dev/null) || continue
                echo "$command (process $pid), which holds $lock"
                return
            done
        done
    done
}

# Sanitizes apt's output. Removes non-ASCII bytes, whose encoding is unknown, and removes credentials from URLs.
printable() { LC_ALL=C tr -cd '\n -~' | sed 's|//[^/ ]*@|//|g'; }

fetch() {
    said=$(LC_ALL=C apt-get update -qq -o APT::Update::Error-Mode=any 2>&1)
}

# Waits for the locks and runs apt-get update. If a lock is still held after SECONDS, refreshes nothing, prints `held
# COMMAND (process PID), which holds LOCK` and returns 3. If a download fails, prints apt's errors but succeeds, because
# the existing lists may already have the packages to install.
refresh_package_lists() { # refresh_package_lists SECONDS
    limit=$(($(now) + $1))
    while :; do
        found=$(holder)
        if [ -z "$found" ]; then
            ! fetch || return 0
            said=$(say "$said" | printable)
            if ! say "$said" | grep -q 'Could not get lock'; then
                { say "$said" | grep '^[EW]:' || say "apt-get update failed"; } | tail -n 8
                return 0
            fi
            # Another process took the lock between the call of `holder` and apt-get update.
            found="another process, which holds $lists_lock"
        fi
        if [ "$(now)" -ge "$limit" ]; then
            say "held $found"
            return 3
        fi
        poll_sleep
    done
}
