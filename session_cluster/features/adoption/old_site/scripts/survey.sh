# shellcheck shell=sh disable=SC2034
# Prints nginx's configuration and facts about the running Java apps that the kit didn't start. Changes nothing. The
# lines about an app begin with its process ID, as in "1234:port 8080". Values that may contain line breaks are in
# base64.
. engine/scripts/parts/agent.sh

encoded() { base64 -w 0; }

print_process() {
    cd "/proc/$1" || return 0
    echo "command $(encoded <cmdline)"
    [ "$(readlink ns/pid)" = "$(readlink /proc/1/ns/pid)" ] || echo "is_in_container yes"
    echo "environment $(encoded <environ)"
    echo "folder $(readlink cwd)"
    echo "java $(readlink exe)"
    awk '/^Uid:/ { print "user_id", $3 } /^Gid:/ { print "group_id", $3 } /^Umask:/ { print "umask", $2 }
        /^Groups:/ { for (i = 2; i <= NF; i++) print "further_group_id", $i }' status
    group=$(awk '/^Gid:/ { print $3 }' status)
    getent passwd "$(awk '/^Uid:/ { print $3 }' status)" | {
        IFS=: read -r user _ _ primary _ home _
        printf 'user %s\nhome %s\n' "$user" "$home"
        [ "$group" = "$primary" ] || echo "group $(getent group "$group" | cut -d: -f1)"
    }
    echo "parent $(cat "/proc/$(awk '/^PPid:/ { print $2 }' status)/comm")"
    ss -Hltnp | awk -v process="pid=$1," 'index($0, process) { sub(/.*:/, "", $4); print "port", $4 }'
    ss -Htnp state established | awk -v process="pid=$1," 'index($0, process) { sub(/.*:/, "", $4); print "peer_port", $4 }'
    find fd -lname '/*' ! -lname '/dev/*' -perm -u+w -printf 'writes %l\n'
} 2>/dev/null

echo "user $(id -un)"
echo "nginx $(timeout 10 nginx -T 2>/dev/null | encoded)"
ip -o address show | awk '{ sub(/[/].*/, "", $4); print "address", $4 }'
ss -Hltn | awk '{ sub(/.*:/, "", $4); print "port", $4 }'
grep -rhs '^[[:space:]]*@reboot' /var/spool/cron/crontabs /etc/crontab | sed 's/.*/starts_at_boot yes/'
for name in /proc/[0-9]*/comm; do
    read -r command 2>/dev/null <"$name" || continue
    case "$command" in nginx | openresty)
        tr -d '\0' <"${name%/comm}/cmdline" | awk -v program="$(readlink "${name%/comm}/exe")" '
            sub(/^nginx: master process [^ ]*/, "") { print "nginx_command", program $0 }' ;;
    esac
    [ "$command" = java ] || continue
    process=${name%/comm}
    process=${process#/proc/}
    ! grep -qsz '^-Dsession-cluster.port=' "/proc/$process/cmdline" || continue
    echo "process $process"
    (print_process "$process") | sed "s/^/$process:/"
done
ask_agent queries.old_units
