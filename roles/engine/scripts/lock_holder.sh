# shellcheck shell=sh
# Prints the holder of a host's deploy lock and the seconds since the lock's last renewal, as `name value` lines.
. engine/scripts/parts/basics.sh
print_holder
