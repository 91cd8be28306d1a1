# shellcheck shell=sh
# Gives the hold service the next upstream file, so that this load balancer finds the sessions that begin
# through one that reloads sooner. New visitors go where they did. An empty `upstream` withdraws the file.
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
