# shellcheck shell=sh
# Succeeds if the host has rebooted. `marker` is a file that the kit created in /run, which a reboot empties.
[ ! -e "$marker" ]
