# shellcheck shell=sh disable=SC2154
# Tells nginx's workers that their routing is outdated, without a reload. They check for its file in each request.

routing_id() { # routing_id UPSTREAM_FILE: prints nothing for the file of an earlier kit
    sed -n 's/^# Routing: //p' "$1" 2>/dev/null || true
}

replace_routing() { # replace_routing OLD_ID NEW_ID: put_back undoes it
    if [ -n "$1" ] && [ "$1" != "$2" ]; then
        install -d -m 0755 "$outdated_routings"
        find "$outdated_routings" -type f -mtime +7 -delete
        keep "$outdated_routings/$1"
        touch "$outdated_routings/$1"
    fi
    # A rollback can bring an earlier routing back.
    if [ -f "$outdated_routings/$2" ]; then
        keep "$outdated_routings/$2"
        rm "$outdated_routings/$2"
    fi
}
