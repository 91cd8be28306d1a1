# shellcheck shell=sh
# Prints facts about a host's network: the SSH connection, the IP addresses, and the ports of containers.

# Prints the client address, server address and server port of the kit's SSH connection. sudo removes SSH_CONNECTION
# from the environment, so the variable is read from the parent processes.
print_ssh() {
    process=$$
    while [ "${process:-1}" -gt 1 ]; do
        environments="${environments:-} /proc/$process/environ"
        # The line has the form "PID (NAME) STATE PARENT_PID ...", and NAME may contain spaces.
        read -r process <"/proc/$process/stat"
        process=${process##*) ? }
        process=${process%% *}
    done 2>/dev/null
    # shellcheck disable=SC2086
    came=$(sed -z -n '/^SSH_CONNECTION=/{ s///p; q; }' $environments 2>/dev/null)
    # shellcheck disable=SC2086
    set -- $came
    [ -z "$came" ] || printf 'ssh_from %s\nssh_to %s\nssh_port %s\n' "$1" "$3" "$4"
}

print_addresses() {
    # Skip temporary IPv6 addresses, which change every day.
    ip -o address show scope global | awk '!/ temporary / { print "address", $2, $4 }'
}

# Prints the NAT rules with which Docker, Podman and Kubernetes publish ports. Uses iptables-save because, unlike
# iptables, it loads no kernel module.
print_container_rules() {
    iptables-save 2>/dev/null | sed -n -E '/ -j DNAT /s/^-A (DOCKER|CNI-DN-|NETAVARK-DN-)[^ ]*/container_rule/p'
}
