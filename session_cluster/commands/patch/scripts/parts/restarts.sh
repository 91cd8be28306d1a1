# shellcheck shell=sh disable=SC2154
# Finds the reboot or service restarts that installed updates require, whoever installed them.

units_of() { # units_of ROLE
    case "$1" in
    lb) echo nginx keepalived ;;
    app) echo "$app_name@blue $app_name@green"; [ -e "$slots" ] || echo "$unit" ;;
    redis) echo "$redis_server $sentinel_service" ;;
    esac
}

has_needrestart() { command -v needrestart >/dev/null; }

# needrestart gets a separate configuration, because the host's configuration could hide services. This configuration
# also avoids two kinds of false positives. It ignores files outside /usr, /lib and /opt, because apps unpack native
# libraries and delete them while in use. And it disables the interpreter scan, which goes by the timestamps of open
# JARs.
find_outdated() { # sets `outdated` to the services that use replaced files
    outdated=
    has_needrestart || return 0
    outdated=$(echo '%nrconf = (%nrconf, interpscan => 0, blacklist_mappings => [qr{^(?!/(usr|lib|opt)/)}]);' |
        needrestart -b -l -r l -c /dev/stdin)
    outdated=$(say "$outdated" | sed -n 's/\.service$//; s/^NEEDRESTART-SVC: //p')
}

is_outdated() { say "$outdated" | grep -qFx "$1"; }

# Succeeds if a kernel was installed since boot. Compares ctime, because dpkg preserves the packaged mtime. needrestart
# is unsuitable: it skips kernels in containers, and requests a reboot whenever the newest kernel isn't running, even if
# the host is set to boot another kernel.
has_new_kernel() {
    booted=$(LC_ALL=C ps -o lstart= -p 1)
    [ -n "$(find /boot/vmlinu?-* -maxdepth 0 -newerct "$booted 2 seconds" 2>/dev/null)" ]
}

print_needs() {
    # Also look for a new kernel, because Debian writes /run/reboot-required only if unattended-upgrades is installed.
    if [ -e /run/reboot-required ] || has_new_kernel; then say "needs_reboot yes"; fi
    has_needrestart || say "lacks_needrestart yes"
    find_outdated
    # `own` collects the kit's units, which must not be reported as other services. The app's main unit is never
    # reported as outdated either: it only relays the log, and restarting it would restart the app's JVMs.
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
