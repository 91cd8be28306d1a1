# shellcheck shell=sh disable=SC2154
# Functions that reload sshd and remove the baseline (the hardening of sshd and the kernel). Apps on a host share the
# baseline, so it is removed only when the last app stops using it.

# systemd-sysctl applies kernel settings, as it does at boot. It skips settings that the kernel lacks or that a
# container can't write.
set_kernel=/usr/lib/systemd/systemd-sysctl

sshd_sockets() { ss -Hltnep | sed -n '/"sshd"/s/.*\(ino:[0-9]*\).*/\1/p'; }

# Prints the systemctl command that makes sshd read its configuration. Debian's sshd exits on a reload if it was
# socket-activated, so it is restarted in that case. The restart keeps the socket and all connections.
reload_command() {
    if [ "$(systemctl is-active ssh.socket)" = active ]; then echo restart; else echo reload; fi
}

# Reloads sshd and waits until it has reopened its port. sshd refuses connections during a reload, so the kit's next
# connection could otherwise fail.
reload_sshd() {
    systemctl is-active --quiet ssh || return 0
    before=$(sshd_sockets)
    systemctl "$(reload_command)" ssh
    # Wait up to 5 s for a new listening socket. A timeout is not an error, because with socket activation the socket
    # never changes.
    for _ in $(seq 50); do
        sockets=$(sshd_sockets)
        [ -z "$sockets" ] || [ "$sockets" = "$before" ] || return 0
        sleep 0.1
    done
}

# Prints the shell commands that remove the baseline. The commands are printed so that a rollback timer on the host can
# run them too. That timer removes a new baseline unless the kit confirms in time that SSH still works.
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
