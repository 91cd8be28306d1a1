# shellcheck shell=sh
# Gives this load balancer the next routes (the rules that map session cookies to JVMs) before any load balancer reloads
# nginx. Another load balancer may reload first, and send visitors to a new JVM. If these visitors then reach this host,
# nginx needs the next routes to find their sessions.
#
# The script stores a copy of the next upstream file, whose content is in the variable `upstream`. It also creates a
# marker file, which tells nginx that the loaded routes are outdated (see parts/routings.sh). nginx then queries the
# hold service (the kit's helper process next to nginx) for each session that it can't route. That service looks up the
# JVM in the copy. The balancing of new visitors doesn't change.
#
# If `upstream` is empty, the script removes the copy and the marker file instead.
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
