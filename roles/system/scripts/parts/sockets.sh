# shellcheck shell=sh disable=SC2154
# Prints facts about a host's listening sockets. A single call of ss serves all of them, because ss is slow: it searches
# all processes for the sockets' owners.

# Prints the processes that listen on the TCP ports in the variable `ports`, and the ports of sshd.
#
# If the argument COUNTS is not empty, this also prints every listening socket.
#
# The variable `earlier` lists the UDP sockets that were open when the calling script began. Sockets in that list are
# labelled "old", and the rest "new". A new UDP socket probably belongs to a short-lived client rather than a service.
print_listeners() { # print_listeners COUNTS
    ss -Hltunwp | awk -v ports=" $ports " -v counts="$1" '
        # Returns the systemd unit of a process: the first part of its cgroup path that ends in .service or .scope, or
        # "-" if there is none. Reads /proc directly, because calling ps would be much slower.
        function unit_of(process, file, line, group, last, place) {
            file = "/proc/" process "/cgroup"
            close(file)
            while ((getline line < file) > 0) {
                last = line ~ /^(0:|[0-9]+:name=systemd):/ ? split(line, group, "/") : 0
                for (place = 2; place <= last; place++)
                    if (group[place] ~ /[.](service|scope)$/) return group[place]
            }
            return "-"
        }
        function print_holder(port, process, name) {
            # Print nothing if the process has exited since ss listed it.
            if (!(process in holder) && (getline name < ("/proc/" process "/comm")) > 0)
                holder[process] = unit_of(process) " " name
            if (process in holder) print "listener", port, holder[process]
        }
        BEGIN { getline range < "/proc/sys/net/ipv4/ip_local_port_range"; split(range, own) }
        { port = $5; sub(/.*:/, "", port); sockets = $0 }
        $1 == "tcp" && index(ports, " " port " ") {
            while (match(sockets, /pid=[0-9]+/)) {
                print_holder(port, substr(sockets, RSTART + 4, RLENGTH - 4))
                sockets = substr(sockets, RSTART + RLENGTH)
            }
        }
        $1 == "tcp" && /users:\(\("sshd"/ { print "ssh_port", port }
        counts {
            owner = match($0, /pid=[0-9]+,/) ? substr($0, RSTART + 4, RLENGTH - 5) : 0
            is_old = index(ENVIRON["earlier"], " " $5 " ") && index(ENVIRON["earlier"], "pid=" owner ",")
            split($0, part, "\"")
            print "socket", $1, $2, $5, own[1] "-" own[2], (is_old ? "old" : "new"), unit_of(owner), part[2]
        }'
}

print_sockets() { # print_sockets COUNTS
    {
        print_listeners "$1"
        print_container_rules
        # Also print the port of the kit's SSH connection. With socket activation, systemd listens instead of sshd, so
        # print_listeners may miss that port.
        print_ssh
    } | sort -u -V
}
