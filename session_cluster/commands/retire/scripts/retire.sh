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
. virtual_ip/scripts/parts/keepalived.sh
. app/scripts/parts/retire.sh
. certificates/scripts/parts/acme_leave.sh
. lb/scripts/parts/retire.sh
. redis/scripts/parts/redis_cli.sh
. redis/scripts/parts/sentinel_host.sh
. redis/scripts/parts/redis_tls.sh
. redis/scripts/parts/retire.sh
. baseline/scripts/parts/baseline.sh
. firewall/scripts/parts/firewall.sh
. monitoring/scripts/parts/metrics.sh

has_adoption() { [ -e "$guard_unit_file" ]; }
print_adoption() { say "delete $guard_unit; the old site's files are kept, and a running old app is not stopped"; }
remove_adoption() {
    systemctl disable --quiet --now "$guard_unit"
    rm "$guard_unit_file"
}

has_needrestart() { [ -e "$needrestart_file" ]; }
print_needrestart() { say "delete the exceptions for needrestart"; }
remove_needrestart() { rm "$needrestart_file"; }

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
