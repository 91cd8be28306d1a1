# shellcheck shell=sh
# Gives the next upstream file to the hold service, which routes requests when nginx's routes are outdated. Load
# balancers don't reload at the same moment, so this host must be able to route sessions that were created through a
# load balancer that has already reloaded. The balancing of new visitors doesn't change. If `upstream` is empty, the
# script removes the announced file instead.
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
