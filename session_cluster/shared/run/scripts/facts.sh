# shellcheck shell=sh
# Prints facts about the host and the last deploy, one `key value` per line.
. system/scripts/parts/found_files.sh
. system/scripts/parts/entries.sh
. system/scripts/parts/network.sh
. system/scripts/parts/sockets.sh
. lb/scripts/parts/nginx.sh
. engine/scripts/parts/basics.sh
. engine/scripts/parts/agent.sh
. app/scripts/parts/java.sh
. app/scripts/parts/facts.sh
. lb/scripts/parts/facts.sh
. redis/scripts/parts/facts.sh

print_free_space() {
    disks=
    for folder in $folders; do
        # If the folder doesn't exist yet, report the free space of the root file system.
        [ -e "$folder" ] || folder=/
        disks="$disks $folder"
    done
    # File systems that create inodes on demand report an inode total of 0 or "-", so their free inodes aren't printed.
    # shellcheck disable=SC2086
    df -B1M --output=avail,itotal,iavail $disks | {
        read -r _
        for folder in $folders; do
            read -r free inodes free_inodes
            echo "free_mb $folder $free"
            case "$inodes" in 0 | -) ;; *) echo "free_inodes $folder $free_inodes" ;; esac
        done
    }
}

# Warns of nearly full disks. A disk is nearly full if it has less than 50 MB free, if it is 90% full and has less than
# 10 GB free, or if 90% of its inodes are used.
print_full_disks() {
    df -B1M --output=avail,pcent,ipcent,target / /opt /var /var/log "$redis_data_folder" "$app_state" 2>/dev/null | awk '
        NR == 1 || seen[$4]++ { next }
        $1 < 50 || ($2 + 0 >= 90 && $1 < 10240) { print "warning disk", $4, $1 }
        $3 + 0 >= 90 { print "warning inodes", $4, $3 }'
}

print_system() {
    # shellcheck source=/dev/null
    . /etc/os-release
    read -r init </proc/1/comm
    read -r _ memory _ </proc/meminfo
    echo "system $ID"
    echo "system_version ${VERSION_ID:-}"
    echo "init $init"
    # The kernel's ID alone would miss the restart of a container, so add the start time of PID 1.
    read -r boot </proc/sys/kernel/random/boot_id
    read -r statistics </proc/1/stat
    # shellcheck disable=SC2086
    set -- ${statistics##*)}
    echo "boot $boot-${20}"
    echo "user $(id -un)"
    echo "processors $(nproc)"
    echo "memory_mb $((memory / 1024))"
    # Read the host's maximum number of open files from PID 1, which has raised its own limit to that maximum.
    sed -n 's/^Max open files *[0-9]* *\([0-9]*\) .*/open_files_limit \1/p' /proc/1/limits
    # The options' names are in lower case only before OpenSSH 10.5.
    sshd -T 2>/dev/null | awk '
        { $1 = tolower($1) }
        $1 == "maxsessions" { print "max_sessions", $2 }
        /^subsystem sftp/ { has_sftp = 1 }
        END { if (NR && !has_sftp) print "lacks_sftp yes" }'
    ! eval "$opens_ipv6_socket" 2>/dev/null || echo "ipv6 yes"
    print_free_space
    print_full_disks
    # shellcheck disable=SC2086
    dpkg-query -W -f 'package ${Package} ${Status}\n' $packages 2>/dev/null
    # Read the kit version from the audit log. An entry without a version was written by version 0.1.0.
    grep -sv '^{"outcome": "abandoned"' "$audit_log" | tail -n 1 |
        sed 's/.*"kit_version": "\([0-9.]*\)".*/kit_version \1/; t; s/.*/kit_version 0.1.0/'
}

# Record the open UDP sockets, so that the firewall check can tell services from short-lived clients such as DNS
# lookups. A socket probably belongs to a service if it is still open when print_sockets runs below.
earlier=$(ss -Hlunp)
export earlier
print_holder
# Measure the memory before the agent takes some.
awk '/^MemAvailable:/ { print "available_mb", int($2 / 1024) }' /proc/meminfo
# The agent is the slowest part, so it runs alongside the others. Those are printed afterwards, or the lines would mix.
print_slots_and_releases &
agent_process=$!
other_facts=$(
    print_system
    print_addresses
    print_entries
    print_neighbours
    print_app_facts
    print_redis_facts || exit
    print_nginx
    # Fail only if this subshell ends early, which would leave facts out.
    true
) || exit
wait "$agent_process" || exit
printf '%s\n' "$other_facts"
print_line adoption "$adopted/state"
[ ! -e "$needrestart_file" ] || print_sum needrestart "$needrestart_file"
[ ! -e "$state/backups" ] || cat "$state/backups"
[ ! -e "$state/site" ] || cat "$state/site"
print_line backup_error "$state/backup-error"
[ ! -e "$access_log" ] || stat -c 'log_end %i %s' "$access_log"
[ ! -e "$state/lb" ] || stat -c 'last_cutover %Y' "$state/lb"
tail -n 20 "$audit_log" 2>/dev/null | sed -n 's/^{"time": "\([^"]*\)".*"what": "\([^"]*\)", "began": "\([^"]*\)".*"outcome": "\([a-z]*\).*/past_run \3 \1 \4 \2/p'
print_line start_pages "$state/start-pages"
print_line host_format "$state/format"
lists_all_sockets=
# shellcheck source=/dev/null
. features/*/scripts/parts/facts.sh
print_sockets "$lists_all_sockets"
# Run the health checks of each role in `health_of`. The checks send requests to the host's services.
# roles/agent/health/judging.py computes the host's health from the checks' output and from the facts above.
for role in $health_of; do "print_${role}_health" & done
wait
# This comes last, because the control machine compares it with its own time when the script has ended.
date '+host_time %s.%N'
