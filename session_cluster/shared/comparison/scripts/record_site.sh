# shellcheck shell=sh
# Stores lines that facts.sh prints as they are.
. engine/scripts/parts/common.sh

wait_for_other_runs "$state" "$busy_timeout"
place "$state/site" 0600 "$text"
