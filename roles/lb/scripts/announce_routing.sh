# shellcheck shell=sh
# Stores a copy of the next upstream file before any load balancer reloads. Load balancers don't reload at the same
# moment. Another load balancer may reload first, and create sessions in a JVM that this host's nginx doesn't know yet.
#
# The script also marks the routes that nginx has loaded as outdated (see parts/routings.sh). nginx then asks the hold
# service (the kit's helper process next to nginx) where to send such sessions, and that service reads the copy. The
# balancing of new visitors doesn't change.
#
# If the variable `upstream` is empty, the script removes the copy and the marker instead.
. engine/scripts/parts/common.sh
. engine/scripts/parts/reverting.sh
. lb/scripts/parts/routings.sh

wait_for_other_runs "$state" "$busy_timeout"
loaded=$(routing_id "$upstream_file")
[ -n "$loaded" ] || exit 0
if [ -n "$upstream" ]; then
    place "$announced_file" 0644 "$upstream"
    replace_routing "$loaded" "$(routing_id "$announced_file")"
else
    rm -f "$outdated_routings/$loaded" "$announced_file"
fi
