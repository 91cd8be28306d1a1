# shellcheck shell=sh
# Prints the facts of roles/system/facts.py; needs no root rights.
. system/scripts/parts/network.sh
print_addresses
print_ssh
