# shellcheck shell=sh
# The kit tests a new release on copies of live sessions, which are stored in Redis. This script finds out which copies
# contain certain Java classes. For each session in `copies`, it prints the first name in `classes` that occurs in the
# session's data.
. engine/scripts/parts/common.sh
. features/rehearsal/scripts/parts/copies.sh

connect_if_primary
for copy in $copies; do echo "find $copy $classes"; done | call
