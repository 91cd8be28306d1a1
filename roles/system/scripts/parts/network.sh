# shellcheck shell=sh
# A host's addresses.

# Prints the port and both addresses of the run's SSH connection. sudo removes SSH_CONNECTION from the
# environment, so it is read from the parent processes.
print_ssh() {
    process=$$
    while [ "${process:-1}" -gt 1 ]; do
        environments="${environments:-} /proc/$process/environ"
        # The parent's ID follows the process's name, which may contain spaces, and its state.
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
    # Temporary IPv6 addresses change every day.
    ip -o address show scope global | awk '!/ temporary / { print "address", $2, $4 }'
}

# The rules by which Docker, Podman and Kubernetes publish ports. Unlike iptables, this loads no module.
print_container_rules() {
    iptables-save 2>/dev/null | sed -n -E '/ -j DNAT /s/^-A (DOCKER|CNI-DN-|NETAVARK-DN-)[^ ]*/container_rule/p'
}
