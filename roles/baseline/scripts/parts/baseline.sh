# shellcheck shell=sh disable=SC2154
# Removes the hardening of sshd and the kernel with the last app that uses it.

# Applies settings at boot too. It skips those that the kernel lacks or that a container can't write.
set_kernel=/usr/lib/systemd/systemd-sysctl

sshd_sockets() { ss -Hltnep | sed -n '/"sshd"/s/.*\(ino:[0-9]*\).*/\1/p'; }

# Debian's sshd ends at a reload if a socket has started it. A restart keeps the socket and all connections.
reload_command() {
    if [ "$(systemctl is-active ssh.socket)" = active ]; then echo restart; else echo reload; fi
}

# Waits until sshd has closed its port and opened it again: it refuses connections in between, and the kit
# connects right after this.
reload_sshd() {
    systemctl is-active --quiet ssh || return 0
    before=$(sshd_sockets)
    systemctl "$(reload_command)" ssh
    # With socket activation, the socket stays the same.
    for _ in $(seq 50); do
        sockets=$(sshd_sockets)
        [ -z "$sockets" ] || [ "$sockets" = "$before" ] || return 0
        sleep 0.1
    done
}

# Prints the shell commands that remove the baseline, now or when a trial ends.
removal_commands() {
    echo "rm -f $sshd_baseline $kernel_baseline
        [ ! -e $kernel_before ] || $set_kernel $kernel_before
        rm -f $kernel_before $baseline_trial_file"
}

leave_baseline() {
    rm -f "$baseline_mark"
    for mark in "${state%/*}"/*/"${baseline_mark##*/}"; do
        [ ! -e "$mark" ] || return 0
    done
    sh -c "$(removal_commands)"
    reload_sshd
}

# For retire.sh:

has_baseline() { [ -e "$baseline_mark" ]; }

print_baseline() { say "delete the hardening of sshd and the kernel, unless another app uses it"; }

remove_baseline() { leave_baseline; }
