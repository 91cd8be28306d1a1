# shellcheck shell=sh
# Kit versions up to 0.3.0 set net.ipv4.tcp_retries2 = 4 for the whole host. This script removes their sysctl file, and
# applies the value that a reboot would then set: Linux's default, or the value that the operator has configured.
. engine/scripts/parts/common.sh

wait_for_other_runs "$state" "$busy_timeout"
# Empty the file now, but delete it last. If this script is interrupted, the next deploy finds the file and retries.
: >"$sysctl_of_apps"
switch=/proc/sys/net/ipv4/tcp_retries2
# In a container, /proc/sys may be read-only.
if [ -w "$switch" ] && [ "$(cat "$switch")" = 4 ]; then
    echo 15 >"$switch"
    /lib/systemd/systemd-sysctl --prefix=net.ipv4.tcp_retries2
fi
rm "$sysctl_of_apps"
