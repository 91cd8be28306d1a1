# shellcheck shell=sh disable=SC2154,SC2086
# Queries apt for a host's available updates, and for the reasons why some updates are skipped.
unpinned="-o Dir::Etc::Preferences=/dev/null -o Dir::Etc::PreferencesParts=/dev/null -o APT::Default-Release="
with_phased="-o APT::Get::Always-Include-Phased-Updates=true"
# The apt-get arguments that update the named packages. Without --mark-auto, `install` could record a dependency as
# manually installed, which would exempt it from `apt autoremove`. Packages that the operator installed manually are
# unaffected by --mark-auto.
updating="install --only-upgrade --mark-auto --no-remove --no-install-recommends"

half_installed() {
    dpkg-query -W -f '${Package} ${Status}\n' | awk '$4 ~ /^(half-|unpacked|triggers-)/ { print $1 }'
}

# Prints the names of the upgradable packages. Uses apt-mark because, unlike `apt list`, it prints plain names, and adds
# the architecture only to packages of a foreign architecture.
upgradable() { # upgradable OPTION...
    apt-mark "$@" showauto '?upgradable' && apt-mark "$@" showmanual '?upgradable'
}

# Prints the packages that have a pending security fix. apt normally reports only a package's newest version, which may
# come from a non-security source and so hide the fix. This function therefore gives apt only the package lists of the
# security sources. An apt search pattern wouldn't work, because patterns can't match source labels or compare versions.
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

# Simulates an upgrade, and moves the upgraded packages from `left` (the updates not yet classified) to `taken`. Needs
# --with-new-pkgs, because a kernel update arrives as a new dependency.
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
        # `possible` now also lists packages that an apt pin would downgrade. Use `taken` instead, which is limited to
        # the packages that `upgradable` has listed above.
        possible=$taken
    else
        left=$(with_security_fix)
        [ -d "$work/lists" ] || say "lacks_security_source yes"
        # Ubuntu releases a phased update to only some machines at first. If a package's newest version is phased, apt
        # may skip the package and so delay its security fix. Include phased updates to prevent the delay.
        try_upgrade $with_phased
        # Installing the fixes may also update their dependencies, which can restart further services. Simulate the
        # installation, so that the printed list includes these dependencies.
        simulate $with_phased $updating $taken
    fi
    print_each update "$possible"
    say "$simulated" | sed -nE "s/^Inst $redis_server [^(]*\(([0-9]+:)?([0-9]+\.[0-9]+).*/redis_version \2/p"

    # Find out why apt skips each remaining update. Repeat the simulation with one more restriction lifted each time
    # (phasing, holds, pins), and report the restriction that blocked the update. This also works if the restriction
    # applies to a dependency rather than to the package itself.
    take "$(apt-mark showhold)"
    print_each on_hold "$taken"
    blame phased $with_phased
    blame on_hold $with_phased --ignore-hold
    blame pinned $with_phased --ignore-hold $unpinned
    take "$candidates"
    print_each kept_back "$taken"
    print_each pinned "$left"
}
