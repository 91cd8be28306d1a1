# shellcheck shell=sh disable=SC2154
# Tells old nginx workers that their routing is outdated. A routing is the upstream file's map from cookies to JVMs.
#
# After a reload, old workers still use the old routing, and could send a visitor to the wrong JVM. So the kit creates a
# marker file named after the old routing's ID. On each request, a worker checks for the marker of its own routing. If
# the marker exists, the worker lets the hold service (a kit daemon on the load balancer) look up the JVM.

routing_id() { # routing_id UPSTREAM_FILE: prints nothing if a previous kit version wrote the file without an ID
    sed -n 's/^# Routing: //p' "$1" 2>/dev/null || true
}

# Marks the old routing as outdated. `keep` records the previous state of each marker file, so that the caller can undo
# the change with `put_back`. Both functions are in reverting.sh.
replace_routing() { # replace_routing OLD_ID NEW_ID
    if [ -n "$1" ] && [ "$1" != "$2" ]; then
        install -d -m 0755 "$outdated_routings"
        find "$outdated_routings" -type f -mtime +7 -delete
        keep "$outdated_routings/$1"
        touch "$outdated_routings/$1"
    fi
    # A rollback can make an outdated routing current again, so remove any mark of the new routing.
    if [ -f "$outdated_routings/$2" ]; then
        keep "$outdated_routings/$2"
        rm "$outdated_routings/$2"
    fi
}
