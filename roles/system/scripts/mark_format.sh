# shellcheck shell=sh
# Stores the format of the host's state. Kits before format 3 don't read it. But each of their changes begins by
# writing the file `step`, so a folder with that name stops them.
. engine/scripts/parts/common.sh

wait_for_other_runs "$state" "$busy_timeout"
[ -d "$state/step" ] || { rm "$state/step" && mkdir "$state/step"; }
echo "Only a kit that knows format $host_format can manage this host: upgrade yours." >"$state/step/README"
echo "$host_format" >"$state/format"
