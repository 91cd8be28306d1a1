# shellcheck shell=sh
# Prints for each of the copies the first of the classes that it contains.
. engine/scripts/parts/common.sh
. rollout/rehearsal/scripts/parts/copies.sh

connect_if_primary
for copy in $copies; do echo "find $copy $classes"; done | call
