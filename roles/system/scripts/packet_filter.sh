# shellcheck shell=sh
# Prints the rules of `iptables`, which include those of ufw.
"$iptables" -S 2>/dev/null || true
