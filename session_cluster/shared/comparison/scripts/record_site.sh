# shellcheck shell=sh
# Records which inventory deployed the site, and which overridden Spring properties the deploy's plan has already shown
# to the user. The file has `key value` lines, because facts.sh prints it verbatim as part of the host's facts.
. engine/scripts/parts/common.sh

wait_for_other_runs "$state" "$busy_timeout"
place "$state/site" 0600 "$text"
