# shellcheck shell=sh
# Updates the packages of the plan, and prints what needs a restart now. Changed configuration files stay, and no
# package is removed.
. engine/scripts/parts/common.sh
. patch/scripts/parts/updates.sh

wait_for_other_runs "$state" "$busy_timeout"
# Ubuntu's needrestart would restart services that have visitors.
export DEBIAN_FRONTEND=noninteractive NEEDRESTART_SUSPEND=1
# shellcheck disable=SC2086
{
    { [ -z "$(dpkg --audit)" ] || dpkg --force-confdef --force-confold --configure -a; } &&
        apt-get install -qy --only-upgrade --no-remove --no-install-recommends \
            -o DPkg::Lock::Timeout="$lock_timeout" \
            -o Dpkg::Options::=--force-confdef -o Dpkg::Options::=--force-confold $packages
} >"$work/output" 2>&1 9>&- || {
    # The URL of a source may contain a password.
    say "$(tail -n 8 "$work/output" | sed 's|//[^/@ ]*@|//|g')"
    exit 1
}
print_needs
