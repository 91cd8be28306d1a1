# shellcheck shell=sh
# Stores a copy of the next upstream file before any load balancer reloads. Load balancers don't reload at the same
# moment, so this host may get requests for sessions that were created through a load balancer that has already
# reloaded. The script marks nginx's routes as outdated, so that the hold service (the kit's helper process next to
# nginx) routes such requests with the copy. The balancing of new visitors doesn't change. If `upstream` is empty, the
# script removes the copy and the mark instead.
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
