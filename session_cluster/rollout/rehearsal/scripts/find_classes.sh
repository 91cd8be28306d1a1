# shellcheck shell=sh
# Searches copies of sessions in Redis for Java classes. `copies` lists the sessions, and `classes` lists the class
# names. For each session, prints the first listed class that the session contains.
. engine/scripts/parts/common.sh
. rollout/rehearsal/scripts/parts/copies.sh

connect_if_primary
for copy in $copies; do echo "find $copy $classes"; done | call
