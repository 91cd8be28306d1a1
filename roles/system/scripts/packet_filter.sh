# shellcheck shell=sh
# Prints the host's firewall rules, including the rules of ufw. The variable `iptables` is iptables or ip6tables.
"$iptables" -S 2>/dev/null || true
