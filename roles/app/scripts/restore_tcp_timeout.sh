# shellcheck shell=sh
# Restores the host's TCP retransmission limit, net.ipv4.tcp_retries2. Kit versions up to 0.3.0 installed a sysctl file
# that lowered the limit to 4. This script removes that file. It also applies the operator's configured value, or else
# Linux's default of 15, so that no reboot is needed.
. engine/scripts/parts/common.sh

wait_for_other_runs "$state" "$busy_timeout"
# Empty the sysctl file, so that systemd-sysctl below doesn't lower the limit again. Don't delete the file yet. If this
# script is interrupted, the remaining file makes the next deploy run the script again.
: >"$sysctl_of_apps"
switch=/proc/sys/net/ipv4/tcp_retries2
# In a container, /proc/sys may be read-only.
if [ -w "$switch" ] && [ "$(cat "$switch")" = 4 ]; then
    echo 15 >"$switch"
    /lib/systemd/systemd-sysctl --prefix=net.ipv4.tcp_retries2
fi
rm "$sysctl_of_apps"
