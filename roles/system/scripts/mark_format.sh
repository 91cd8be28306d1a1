# shellcheck shell=sh
# Records the format version of the kit's state on this host. A kit version that only supports older formats reads the
# record and refuses to manage the host.
#
# Kit versions from before format 3 don't read the record, so they must be stopped in another way. They begin every
# change by opening the lock file `step` for writing. This script replaces that file with a folder, so those versions
# fail before they change anything.
. engine/scripts/parts/common.sh

wait_for_other_runs "$state" "$busy_timeout"
[ -d "$state/step" ] || { rm "$state/step" && mkdir "$state/step"; }
echo "Only a kit that knows format $host_format can manage this host: upgrade yours." >"$state/step/README"
echo "$host_format" >"$state/format"
