# shellcheck shell=sh
# Stores the format version of the kit's state on this host, so that an older kit refuses to manage the host. Kits from
# before format 3 don't check the format version, but they begin every change by writing the file `step`. Replacing that
# file with a folder makes those kits fail before they change anything.
. engine/scripts/parts/common.sh

wait_for_other_runs "$state" "$busy_timeout"
[ -d "$state/step" ] || { rm "$state/step" && mkdir "$state/step"; }
echo "Only a kit that knows format $host_format can manage this host: upgrade yours." >"$state/step/README"
echo "$host_format" >"$state/format"
