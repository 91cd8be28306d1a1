# shellcheck shell=sh
# For each copied session in `copies`, prints the first of the Java `classes` that the session contains.
. engine/scripts/parts/common.sh
. rollout/rehearsal/scripts/parts/copies.sh

connect_if_primary
for copy in $copies; do echo "find $copy $classes"; done | call
