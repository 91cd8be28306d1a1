# shellcheck shell=sh
# Records the site's inventory and the property overrides that the plan has shown. facts.sh prints the file verbatim.
. engine/scripts/parts/common.sh

wait_for_other_runs "$state" "$busy_timeout"
place "$state/site" 0600 "$text"
