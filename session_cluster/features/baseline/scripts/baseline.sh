# shellcheck shell=sh
# Installs or removes the baseline, which hardens sshd and the kernel.
#   action=try    installs it on trial: the host reverts the change unless the kit confirms it through a new
#                 SSH connection within trial_seconds
#   action=leave  removes the baseline, unless another app on the host still uses it
. engine/scripts/parts/common.sh
. engine/scripts/parts/reverting.sh
. features/baseline/scripts/parts/baseline.sh

# Prints the kernel's current values of the baseline's settings.
kernel_now() {
    switches=$(printf '%s' "$kernel_text" | sed -n 's/^-\{0,1\}\([a-z].*\) = .*/\1/p' | tr . /)
    # A setting's name may contain a *, so the names are left unquoted for the shell to expand.
    # shellcheck disable=SC2086
    (cd /proc/sys && grep -sH . $switches | sed 's/:/ = /') || true
}

# Prints the baseline's options that sshd would not use, either because another file overrides them or because
# sshd_config doesn't include the baseline's file.
ineffective_options() {
    sshd -T >"$work/options"
    printf '%s' "$sshd_text" | sed -n '/^[A-Z]/s/^[^ ]*/\L&/p' | grep -vixFf "$work/options" || true
}

# Prints the sshd configuration files that have changed since sshd last read them. Installing the baseline reloads sshd,
# which would activate these untested changes too. If they broke SSH logins, reverting the baseline would not restore
# access.
unloaded_files() {
    # Print nothing if sshd isn't running (socket activation). The next connection loads the current files anyway.
    systemctl is-active --quiet ssh || return 0
    # The time at which sshd last started or reloaded. systemd truncates the time to whole seconds, so a file written
    # just before a reload could look newer than the reload. The find command therefore adds one second.
    since=$(TZ=UTC systemctl show -p StateChangeTimestamp --value ssh)
    find /etc/ssh/sshd_config /etc/ssh/sshd_config.d -type f ! -path "$sshd_baseline" \
        -newermt "1 second $since" 2>/dev/null || true
}

give_up() { # give_up REASON: deletes the baseline's sshd file before sshd has loaded it, and fails
    rm -f "$sshd_baseline" "$baseline_trial_file"
    say "$1"
    exit 1
}

wait_for_other_runs "$state" "$busy_timeout"
if [ "$action" = leave ]; then
    leave_baseline
    exit 0
fi

sshd -t 2>"$work/said" || {
    say "sshd's configuration is invalid and was not changed. sshd would not start with it: fix it," \
        "then deploy again. $(cat "$work/said")"
    exit 1
}
unread=$(unloaded_files)
[ -z "$unread" ] || {
    say "sshd has not loaded the latest changes of $unread, and was not changed. Run systemctl" \
        "$(reload_command) ssh there, check that you can still log in, then deploy again."
    exit 1
}
place "$baseline_trial_file" 0644 "r! $sshd_baseline
r! $baseline_trial_file
"
place "$sshd_baseline" 0644 "$sshd_text"
sshd -t 2>"$work/said" || give_up "sshd rejects the baseline, which was removed again: $(cat "$work/said")"
missing=$(ineffective_options | paste -sd , -)
[ -z "$missing" ] || give_up "sshd would not use $missing, so the baseline was removed again: another file \
overrides $sshd_baseline, or sshd_config does not include its folder"

[ -e "$kernel_before" ] || kernel_now | place_input "$kernel_before" 0644
begin_trial "$trial" "$trial_seconds" "$(removal_commands)
    ! systemctl is-active --quiet ssh || systemctl $(reload_command) ssh" \
    "set -e
    install -D -m 0644 $trial.over/kernel $kernel_baseline
    touch $baseline_mark
    rm -f $baseline_trial_file"
place "$trial/kernel" 0644 "$kernel_text"
"$set_kernel" "$trial/kernel"
reload_sshd
