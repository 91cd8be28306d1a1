# shellcheck shell=sh
# Refreshes the package lists, and prints the facts of session_cluster/patch/facts.py.
. engine/scripts/parts/common.sh
. system/scripts/parts/package_lists.sh
. patch/scripts/parts/updates.sh

renice -n 10 -p $$ >/dev/null
# With old lists, a host would seem to be up to date.
if ! errors=$(refresh_package_lists "$lock_timeout") || [ -n "$errors" ]; then
    say "$errors"
    exit 1
fi
if [ -e "$state/patching" ]; then
    say "unfinished yes"
    # apt may refuse to work until dpkg has finished.
    (list_updates) >/dev/null || : >"$work/updates"
else
    list_updates
fi
sed 's/^/update /' "$work/updates"
! grep -qx "$redis_server" "$work/updates" ||
    sed -nE "s/^Inst $redis_server [^(]*\(([0-9]+:)?([0-9]+\.[0-9]+).*/redis_version \2/p" "$work/simulated"
print_needs
