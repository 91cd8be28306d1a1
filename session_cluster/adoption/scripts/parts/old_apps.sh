# shellcheck shell=sh disable=SC2034,SC2154
# Finds the app that was started by hand. In $adopted:
#   state            `trial RUN` while that run may still go back to the old site, and then `done`
#   nginx/           its nginx files, under their full paths
#   PORT/            how to start the app of that port again: its unit, or its command, environment and user
#   PORT/draining    it keeps its visitors, until they have left
#   PORT/stopped     the kit has stopped it

# Prints nothing if something else than a JAR that was started by hand has the port.
process_at() {
    its_process=$(ss -Hltnp "sport = :$1" | sed -n '1s/.*,pid=\([0-9]*\).*/\1/p')
    grep -qszx -e -jar "/proc/$its_process/cmdline" || return 0
    grep -qsz '^-Dsession-cluster.port=' "/proc/$its_process/cmdline" || echo "$its_process"
}

# Prints nothing for a process that only lives in the unit of what has started it, such as cron or a login.
unit_of() { # unit_of PROCESS
    its_unit=$(sed -n 's|^[0-9]*:\(name=systemd\)\{0,1\}:.*/system\.slice/\(.*/\)\{0,1\}\([^/]*\.service\)$|\3|p' "/proc/$1/cgroup" | head -n 1)
    case "$its_unit" in "" | rc-local.service | session-cluster-*) return 0 ;; esac
    main=$(systemctl show -p MainPID --value "$its_unit")
    case "$main $(cat "/proc/$main/comm" 2>/dev/null)" in
    "$1 "* | "0 " | *" sh" | *" bash" | *" dash" | *".sh" | *" start"* | *" run"*) echo "$its_unit" ;;
    esac
}

print_adoption() {
    print_line adoption "$adopted/state"
    for port in $old_ports; do
        [ ! -e "$adopted/$port/stopped" ] || { echo "old_stopped $port $(cat "$adopted/$port/mb")" && continue; }
        process=$(process_at "$port")
        [ -n "$process" ] || continue
        [ ! -e "$adopted/$port/draining" ] || echo "old_draining $port"
        echo "old_app $port $(megabytes_of "$process") $(unit_of "$process")"
    done
}
