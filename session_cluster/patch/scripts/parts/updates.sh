# shellcheck shell=sh disable=SC2154
# Finds a host's updates, and what earlier ones still need. The kit needn't have installed those.

# A new kernel is a new package that an installed one depends on. Packages on hold stay as they are.
list_updates() { # writes the packages to $work/updates
    LC_ALL=C apt-get --simulate --with-new-pkgs upgrade >"$work/simulated" 2>&1 || {
        say "$(tail -n 3 "$work/simulated")"
        exit 1
    }
    awk '$1 == "Inst" && $3 ~ /^\[/ && (only == "all" || /\([^)]*-[Ss]ecurity/) { print $2 }' \
        only="$patch_updates" "$work/simulated" >"$work/updates"
}

# dpkg keeps a file's modification time, so only the time of its last status change tells.
changed_since_start() { # changed_since_start PROCESS FILE...
    started=$(LC_ALL=C ps -o lstart= -p "$1") || return 1
    shift
    [ -n "$(find "$@" -maxdepth 0 -newerct "$started 2 seconds" 2>/dev/null)" ]
}

units_of() { # units_of ROLE
    case "$1" in
    lb) echo nginx keepalived ;;
    app) echo "$app_name@blue $app_name@green"; [ -e "$slots" ] || echo "$unit" ;;
    redis) echo "$redis_server $sentinel_service" ;;
    esac
}

is_outdated() { # is_outdated UNIT
    process=$(systemctl show -p MainPID --value "$1")
    grep -s ' r-xp .* /\(usr\|lib\|opt\)/' "/proc/$process/maps" >"$work/maps" || return 1
    # shellcheck disable=SC2046
    grep -q '(deleted)$' "$work/maps" || changed_since_start "$process" $(awk '{ print $6 }' "$work/maps")
}

print_needs() {
    # Debian only writes the first file if unattended-upgrades is installed.
    if [ -e /run/reboot-required ] || changed_since_start 1 /boot/vmlinu?-*; then say "needs_reboot yes"; fi
    for role in $roles; do
        for each in $(units_of "$role"); do
            ! is_outdated "$each" || say "outdated $role"
        done
    done
}
