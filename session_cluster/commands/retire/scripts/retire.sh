# shellcheck shell=sh
# Removes an app's services and secrets from this host. The variable `roles` lists the components to remove, such as lb,
# app and redis. Each role has the functions has_ROLE, print_ROLE and remove_ROLE, mostly in the files sourced below.
# action=look changes nothing, and prints these lines:
#   user NAME    the user who runs this script
#   serves WHAT  evidence that the app is still in use
#   delete WHAT  something that action=apply would remove
#   knows        the app was deployed on this host at some time
#   other APP    another app that the kit has deployed on this host
# action=apply performs the removal, and prints `left PATH` for each path that is kept.
. engine/scripts/parts/common.sh
. engine/scripts/parts/reverting.sh
. lb/scripts/parts/nginx.sh
. app/scripts/parts/retire.sh
. lb/scripts/parts/retire.sh
. redis/scripts/parts/redis_cli.sh
. redis/scripts/parts/sentinel_host.sh
. redis/scripts/parts/retire.sh

# A feature adds itself to `roles`, or names a function for remove_lb to call.
after_site_removal=
after_lb_removal=
# shellcheck source=/dev/null
. features/*/scripts/parts/retire.sh
roles="$roles needrestart"


has_needrestart() { [ -e "$needrestart_file" ]; }
print_needrestart() { say "delete the exceptions for needrestart"; }
remove_needrestart() {
    rm "$needrestart_file"
    # All apps on the host share the hook for nginx.
    [ -z "$(find "${needrestart_file%/*}" -name 'session-cluster-*.conf')" ] || return 0
    ! grep -qs '^# Made by the deploy' "$needrestart_hook" || rm "$needrestart_hook"
}

print_others() {
    for folder in "${state%/*}"/*/; do
        other=$(basename "$folder")
        case "$other" in
        "$app_name" | "$(basename "$redis_state")" | "$(basename "$nginx_state")" | "*") ;;
        *) say "other $other" ;;
        esac
    done
}

if [ "$action" = look ]; then
    say "user $(id -un)"
    ! [ -e "$audit_log" ] || say "knows"
    print_others
    for role in $roles; do
        if "has_$role"; then
            "print_$role"
        fi
    done
    exit 0
fi

wait_for_other_runs "$state" "$busy_timeout"
for role in $roles; do
    if "has_$role"; then
        "remove_$role"
    fi
done
for path in $data_folders "$configuration" "$home" "$unit_file.d" "$adopted" "$edited_files"; do
    [ ! -e "$path" ] || say "left $path"
done
