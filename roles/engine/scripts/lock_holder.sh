# shellcheck shell=sh
# Prints the holder of a host's deploy lock and when it was last renewed, in the format of the facts.
. engine/scripts/parts/basics.sh
print_holder
