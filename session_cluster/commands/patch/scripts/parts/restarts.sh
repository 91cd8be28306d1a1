# shellcheck shell=sh disable=SC2154
# Finds what updates still need: a reboot, or restarts. The kit needn't have installed those updates.

units_of() { # units_of ROLE
    case "$1" in
    lb) echo nginx keepalived ;;
    app) echo "$app_name@blue $app_name@green"; [ -e "$slots" ] || echo "$unit" ;;
    redis) echo "$redis_server $sentinel_service" ;;
    esac
}

has_needrestart() { command -v needrestart >/dev/null; }

# The host's own configuration could hide services. Only programs and libraries in the system's folders count:
# apps delete native libraries that they have unpacked, and the check of interpreters goes by the times of open JARs.
find_outdated() { # sets `outdated` to the services that use replaced files
    outdated=
    has_needrestart || return 0
    outdated=$(echo '%nrconf = (%nrconf, interpscan => 0, blacklist_mappings => [qr{^(?!/(usr|lib|opt)/)}]);' |
        needrestart -b -l -r l -c /dev/stdin)
    outdated=$(say "$outdated" | sed -n 's/\.service$//; s/^NEEDRESTART-SVC: //p')
}

is_outdated() { say "$outdated" | grep -qFx "$1"; }

# needrestart skips kernels in containers, and wants a reboot whenever the newest kernel doesn't run, even if the
# host is set to boot another. dpkg keeps a file's modification time, so only that of its last status change tells.
has_new_kernel() {
    booted=$(LC_ALL=C ps -o lstart= -p 1)
    [ -n "$(find /boot/vmlinu?-* -maxdepth 0 -newerct "$booted 2 seconds" 2>/dev/null)" ]
}

print_needs() {
    # Debian only writes this file if unattended-upgrades is installed.
    if [ -e /run/reboot-required ] || has_new_kernel; then say "needs_reboot yes"; fi
    has_needrestart || say "lacks_needrestart yes"
    find_outdated
    # The app's own unit only relays the log, but restarting it would restart both slots.
    own=$app_name
    for role in $roles; do
        for each in $(units_of "$role"); do
            own="$own $each"
            ! is_outdated "$each" || say "outdated $role"
        done
    done
    for each in $outdated; do
        case " $own " in *" $each "*) ;; *) say "other_service $each" ;; esac
    done
}
