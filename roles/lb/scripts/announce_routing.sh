# shellcheck shell=sh
# Lets this load balancer route sessions to a new JVM before nginx has reloaded. The script prevents this failure:
# 1. Another load balancer reloads first, and sends a visitor to the new JVM, which creates a session.
# 2. The visitor's next request reaches this load balancer.
# 3. nginx doesn't know the new JVM yet, and sends the request to a JVM that lacks the session.
#
# The variable `upstream` has the content of the new upstream file, which maps session cookies to JVMs. An empty value
# undoes the script's changes.
. engine/scripts/parts/common.sh
. engine/scripts/parts/reverting.sh
. lb/scripts/parts/routings.sh

wait_for_other_runs "$state" "$busy_timeout"
loaded=$(routing_id "$upstream_file")
[ -n "$loaded" ] || exit 0
if [ -n "$upstream" ]; then
    place "$announced_file" 0644 "$upstream"
    # Create a marker file, which tells nginx that its routes are outdated. nginx checks for the marker on each request,
    # so no reload is needed. nginx then passes requests with an unknown session cookie to the hold service, the kit's
    # helper process. That service looks up the JVM in the new upstream file, which was saved above.
    replace_routing "$loaded" "$(routing_id "$announced_file")"
else
    rm -f "$outdated_routings/$loaded" "$announced_file"
fi
