# shellcheck shell=sh
# Prints this host's available updates and pending restarts, in lines such as "update openssl". The lines are parsed by
# session_cluster/commands/patch/facts.py. If `refreshes` is yes, the script first refreshes apt's package lists.
. engine/scripts/parts/common.sh
. system/scripts/parts/package_lists.sh
. commands/patch/scripts/parts/updates.sh
. commands/patch/scripts/parts/restarts.sh

renice -n 10 -p $$ >/dev/null
export LC_ALL=C
# A failure ends this block before it prints "complete yes", so the caller can detect partial output.
{
    [ ! -e "$state/patching" ] || say "unfinished yes"
    if [ "$refreshes" = yes ]; then
        errors=$(refresh_package_lists "$lock_timeout") || {
            say "E: waited $lock_timeout s (apt_lock_timeout) for ${errors#held }"
            exit
        }
        [ -z "$errors" ] || say "$errors" | sed 's/^/source_error /'
    fi
    print_each half_installed "$(half_installed)"
    print_updates
    print_needs
    say "complete yes"
} 2>&1 | printable
