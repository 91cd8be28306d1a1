# shellcheck shell=sh disable=SC2154,SC2086
# Queries apt for a host's available updates, and for the reasons why some updates are skipped.
unpinned="-o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null -o APT::Default-Release="
with_phased="-o APT::Get::Always-Include-Phased-Updates=true"
# With --mark-auto, a package that is already installed keeps its mark, whether automatic or manual.
updating="install --only-upgrade --mark-auto --no-remove --no-install-recommends"

half_installed() {
    dpkg-query -W -f '${Package} ${Status}\n' | awk '$4 ~ /^(half-|unpacked|triggers-)/ { print $1 }'
}

# Unlike `apt list`, apt-mark prints plain names, with the architecture if it is a foreign one.
upgradable() { # upgradable OPTION...
    apt-mark "$@" showauto '?upgradable' && apt-mark "$@" showmanual '?upgradable'
}

# Prints the packages that have a security fix, even if another source offers a still newer version. To find them, apt
# is given only the package lists of the security sources. An apt search pattern can't select these packages, because
# patterns can neither match a source's label nor compare versions.
with_security_fix() {
    # shellcheck disable=SC2016
    lists=$(apt-get indextargets --format '$(FILENAME) $(LABEL) $(SUITE) $(CODENAME)' 'Created-By: Packages') || return
    lists=$(say "$lists" | awk '/ .*-[Ss]ecurity/ { print $1 }')
    [ -n "$lists" ] || return 0
    mkdir "$work/lists" && ln -s $lists "$work/lists" &&
        upgradable $unpinned -o Dir::State::Lists="$work/lists" -o Dir::Cache::pkgcache= -o Dir::Cache::srcpkgcache=
}

simulate() { # simulate ARGUMENT...: sets `simulated` to apt's steps, and `possible` to the packages that it updates
    simulated=$(apt-get --simulate --allow-change-held-packages --allow-downgrades "$@")
    possible=$(say "$simulated" | awk '$1 == "Inst" && $3 ~ /^\[/ { print $2 }')
}

take() { # take NAMES: moves these package names from `left` to `taken`
    taken=$(say "$left" | grep -Fx -e "$1") || true
    left=$(say "$left" | grep -Fxv -e "$1") || true
}

print_each() { # print_each FACT NAMES
    for name in $2; do say "$1 $name"; done
}

# Simulates an upgrade. Needs --with-new-pkgs, because a kernel update arrives as a new dependency.
try_upgrade() { # try_upgrade OPTION...
    simulate --with-new-pkgs --no-install-recommends "$@" upgrade
    take "$possible"
}

blame() { # blame REASON OPTION...: prints REASON for each remaining update that these options unblock
    reason=$1
    shift
    [ -n "$left" ] || return 0
    try_upgrade "$@"
    print_each "$reason" "$taken"
}

print_updates() {
    candidates=$(upgradable)
    if [ "$patch_updates" = all ]; then
        left=$(upgradable $unpinned)
        left=$(printf '%s\n' $left $candidates | sort -u)
        try_upgrade
        # Exclude the downgrades that a pin would cause.
        possible=$taken
    else
        left=$(with_security_fix)
        [ -d "$work/lists" ] || say "lacks_security_source yes"
        # Include phased updates, so that the phasing of a later version doesn't delay a security fix.
        try_upgrade $with_phased
        # The fixes may need newer versions of other packages, which can restart a service too.
        simulate $with_phased $updating $taken
    fi
    print_each update "$possible"
    say "$simulated" | sed -nE "s/^Inst $redis_server [^(]*\(([0-9]+:)?([0-9]+\.[0-9]+).*/redis_version \2/p"

    # Lift one restriction at a time to find why each remaining update is skipped. This also classifies the updates that
    # only depend on a phased, held or pinned package.
    take "$(apt-mark showhold)"
    print_each on_hold "$taken"
    blame phased $with_phased
    blame on_hold $with_phased --ignore-hold
    blame pinned $with_phased --ignore-hold $unpinned
    take "$candidates"
    print_each kept_back "$taken"
    print_each pinned "$left"
}
