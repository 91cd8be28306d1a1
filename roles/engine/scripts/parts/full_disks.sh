# shellcheck shell=sh
# Follows every script. If the script has failed, names the full disks, which its own errors rarely do.
status=$?
[ "$status" = 0 ] || df -k --output=avail,itotal,iavail,target /var /var/log /etc /opt /tmp /run 2>/dev/null |
    awk 'NR > 1 && !seen[$4]++ && ($1 < 1024 || ($2 > 0 && $3 < 10)) { print "full_disk", $4 }' 2>/dev/null
exit "$status"
