# shellcheck shell=sh
# Versions up to 0.3.0 set net.ipv4.tcp_retries2 = 4 for the whole host. This gives it the value that a reboot
# without their file would: Linux's default, or the operator's.
. engine/scripts/parts/common.sh

wait_for_other_runs "$state" "$busy_timeout"
# The file goes last, so that an interrupted run is repeated.
: >"$sysctl_of_apps"
switch=/proc/sys/net/ipv4/tcp_retries2
# In a container, /proc/sys may be read-only.
if [ -w "$switch" ] && [ "$(cat "$switch")" = 4 ]; then
    echo 15 >"$switch"
    /lib/systemd/systemd-sysctl --prefix=net.ipv4.tcp_retries2
fi
rm "$sysctl_of_apps"
