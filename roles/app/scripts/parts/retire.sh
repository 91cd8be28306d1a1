# shellcheck shell=sh disable=SC2154
# Removes an app from an app server.

has_app() {
    for path in "$unit_file" "$environment_file" "$properties_file" "$releases" "$state/revisions"; do
        [ ! -e "$path" ] || return 0
    done
    return 1
}

# Prints the addresses of the other hosts that are connected to the app. nginx keeps its upstream connections open, so
# the output shows which load balancers still use this server.
callers() {
    port=$(sed -n 's/^SERVER_PORT="\([0-9]*\)"$/\1/p' "$environment_file" 2>/dev/null)
    # ss shows a JVM's IPv4 connections with IPv4-mapped IPv6 addresses, which sed converts to plain IPv4.
    ss -Htn state established "( sport = :${port:-0} or sport = :$((${port:-0} < 22768 ? port + 10000 : port - 10000)) )" | sed 's/\[::ffff:\([0-9.]*\)\]/\1/g' | awk '{
        sub(/:[0-9]*$/, "", $3); sub(/:[0-9]*$/, "", $4)
        if ($3 != $4) print $4
    }' | sort -u
}

print_app() {
    if systemctl is-active --quiet "$unit"; then
        for caller in $(callers); do
            say "serves $unit: $caller is connected to it"
        done
    fi
    say "delete $unit with its environment, its properties, its releases and the revisions it kept"
}

remove_app() {
    systemctl stop "$supervisor_unit" "$archive_unit" 2>/dev/null || true
    systemctl disable --quiet --now "$unit" 2>/dev/null || systemctl stop "$unit" 2>/dev/null || true
    if systemctl is-active --quiet "$unit"; then
        say "$unit does not stop; the last lines of its log:"
        say "$(journalctl -q -u "$unit" -n 12 -o cat)"
        exit 1
    fi
    systemctl disable --quiet --now "$follower_unit" 2>/dev/null || true
    rm -f "$follower_unit_file" "$follower_program" "$unit_file" "$unit_file.new" \
        "$environment_file" "$environment_file.new" "$properties_file" "$properties_file.new" \
        "$configuration/instance.env" "$configuration/only-server" "/run/$archive_unit.sh" \
        "$configuration/unreadable" "${unit_file%.service}@.service.d"
    # shellcheck disable=SC2086
    rm -f $shared_paths $earlier_shared_paths "$earlier_follower_script"
    rm -rf "$slots" "${slot_options%/*}" "${unit_options%/*}" "$saved_sessions@both" "$slot_runtime@both"
    for slot in blue green; do
        rm -rf "${unit_file%.service}@$slot.service" "${unit_file%.service}@$slot.service.d" \
            "$configuration/$slot.env" "$configuration/$slot.yml" "$configuration/$slot-slot.env" \
            "$configuration/$slot.files" "$saved_sessions@$slot"
    done
    systemctl daemon-reload
    systemctl reset-failed "$unit" 2>/dev/null || true
    # Delete the releases too, because a JAR may contain passwords.
    rm -rf "$releases" "$current" "$current.new" "$home"/.upload* "$app_temporary" "$app_temporary"@*
    for kept in healthy healthy.new revisions history rolled-back previous before moved started-from \
        old-instance starting site accepted; do
        rm -rf "${state:?}/$kept"
    done
    rmdir "$app_files_folder" "$configuration" "$home" "${loader_jar%/*}" 2>/dev/null || true
}
