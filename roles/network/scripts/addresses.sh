# shellcheck shell=sh
# Prints the facts of roles/network/facts.py; needs no root rights.
. network/scripts/parts/facts.sh
print_addresses
print_ssh
