# shellcheck shell=sh
# Records which inventory deployed the site, and which overridden Spring properties the deploy's plan has already shown
# to the user. facts.sh prints the file verbatim.
. engine/scripts/parts/common.sh

wait_for_other_runs "$state" "$busy_timeout"
place "$state/site" 0600 "$text"
