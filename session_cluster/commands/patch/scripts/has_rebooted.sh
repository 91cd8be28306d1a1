# shellcheck shell=sh
# Succeeds if the marker from before the reboot is gone.
[ ! -e "$marker" ]
