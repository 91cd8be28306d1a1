# shellcheck shell=sh
# Installs as many planned updates as possible, then prints apt's errors and the required restarts. Keeps locally
# modified configuration files, and removes no package.
. engine/scripts/parts/common.sh
. system/scripts/parts/package_lists.sh
. commands/patch/scripts/parts/updates.sh
. commands/patch/scripts/parts/restarts.sh

wait_for_other_runs "$state" "$busy_timeout"
# Suspend needrestart, which on Ubuntu would restart services while they still serve visitors.
export LC_ALL=C DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1

has_failed=

attempt() { # attempt COMMAND...: sets `output`
    # Capture the output in a variable rather than a file, because the disk may be full.
    ! output=$("$@" 2>&1 9>&-) || return 0
    has_failed=yes
    output=$(say "$output" | printable)
    { say "$output" | grep -E '^(E|dpkg):|No space left' || say "$output"; } | tail -n 4 | sed 's/^/install_error /'
}

configure() { [ -z "$(dpkg --audit)" ] || attempt dpkg --force-confdef --force-confold --configure -a; }

apt_get() {
    attempt apt-get -qy -o DPkg::Lock::Timeout="$lock_timeout" \
        -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold "$@"
}

# --fix-missing makes apt skip packages that it cannot download, instead of failing. The cached package lists may still
# offer packages from a source that is unreachable.
# shellcheck disable=SC2086
update() { apt_get $with_phased $updating --fix-missing $1; }

configure
update "$packages"
# apt aborts when dpkg fails on a package, so retry the remaining packages one by one.
if say "$output" | grep -q '^E: Sub-process .*dpkg'; then
    configure
    for package in $(upgradable); do
        case " $packages " in *" $package "*) update "$package" ;; esac
    done
fi
has_needrestart || apt_get install --no-remove --no-install-recommends needrestart
# After a failure, forbid a reboot if a package is half-installed, because a half-installed kernel may not boot. Also
# forbid it if another process holds a package lock, because the reboot would interrupt that process.
[ -z "$has_failed" ] || [ -z "$(half_installed)$(holder)" ] || say "unsafe_to_reboot yes"
print_needs
