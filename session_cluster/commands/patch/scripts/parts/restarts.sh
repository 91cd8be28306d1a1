# shellcheck shell=sh disable=SC2154
# Finds out whether package updates require a reboot or service restarts. Updates installed without the kit count too.

units_of() { # units_of ROLE
    case "$1" in
    lb) echo nginx keepalived ;;
    app) echo "$app_name@blue $app_name@green"; [ -e "$slots" ] || echo "$unit" ;;
    redis) echo "$redis_server $sentinel_service" ;;
    esac
}

has_needrestart() { command -v needrestart >/dev/null; }

# Runs needrestart to find the services that need a restart. The host's needrestart configuration could hide services,
# so this function passes a separate configuration. Two options prevent false positives:
# - blacklist_mappings ignores files outside /usr, /lib and /opt. Apps unpack native libraries, load them and delete the
#   files. needrestart would mistake such a deleted file for an updated library.
# - interpscan => 0 disables the interpreter scan, which would report a JVM merely for the timestamps of its open JARs.
find_outdated() { # sets `outdated` to the services that use replaced files
    outdated=
    has_needrestart || return 0
    outdated=$(echo '%nrconf = (%nrconf, interpscan => 0, blacklist_mappings => [qr{^(?!/(usr|lib|opt)/)}]);' |
        needrestart -b -l -r l -c /dev/stdin)
    outdated=$(say "$outdated" | sed -n 's/\.service$//; s/^NEEDRESTART-SVC: //p')
}

is_outdated() { say "$outdated" | grep -qFx "$1"; }

# Succeeds if a kernel was installed since the last boot. The file's ctime gives the time of installation. Its mtime
# doesn't, because dpkg copies the mtime from the package.
#
# The kernel check of needrestart is not used, for two reasons. That check is skipped in containers. It also requests a
# reboot whenever the newest kernel isn't running, even if the host is set to boot another kernel.
has_new_kernel() {
    booted=$(LC_ALL=C ps -o lstart= -p 1)
    [ -n "$(find /boot/vmlinu?-* -maxdepth 0 -newerct "$booted 2 seconds" 2>/dev/null)" ]
}

print_needs() {
    # Also look for a new kernel, because Debian writes /run/reboot-required only if unattended-upgrades is installed.
    if [ -e /run/reboot-required ] || has_new_kernel; then say "needs_reboot yes"; fi
    has_needrestart || say "lacks_needrestart yes"
    find_outdated
    # Print `outdated ROLE` for each outdated unit of the kit, and `other_service UNIT` for any other outdated unit.
    #
    # `own` lists the units to leave out of `other_service`. The list starts with APP.service, the parent unit of the
    # blue and green JVM units. The process of APP.service only relays log messages. Restarting APP.service isn't
    # worthwhile, because systemd would restart both JVMs with it (PartOf=).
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
