# shellcheck shell=sh
# Prints the host's addresses and the endpoints of the SSH connection, for roles/system/facts.py. Doesn't need root.
. system/scripts/parts/network.sh
print_addresses
print_ssh
