# shellcheck shell=sh
# Writes the state file `site`, which names the inventory that deployed the site. The file also lists the overridden
# Spring properties that a deploy has already reported, so that each override is reported only once.
#
# The file has `key value` lines, because facts.sh prints it verbatim as part of the host's facts.
. engine/scripts/parts/common.sh

wait_for_other_runs "$state" "$busy_timeout"
place "$state/site" 0600 "$text"
