# shellcheck shell=sh disable=SC2154
# Installs a revision on an app server, and restores the last healthy one. It then uses the port in its own
# environment.

# The installed revision listens on the port in its own environment, not on the next revision's.
find_port() {
    found=$(sed -n 's/^SERVER_PORT="\([0-9]*\)"$/\1/p' "$environment_file" 2>/dev/null || true)
    port=${found:-$port}
}

# They may contain passwords, so only root and the app can read them, whatever the copy's mode.
place_properties() { # place_properties COPY
    install -D -m 0640 -g "$app_name" "$1" "$properties_file.new"
    mv "$properties_file.new" "$properties_file"
}

put_in_place() { # put_in_place FOLDER: installs the revision in that folder
    install -D -m 0600 "$1/environment" "$environment_file.new"
    mv "$environment_file.new" "$environment_file"
    place_properties "$1/properties"
    install -D -m 0644 "$1/unit" "$unit_file.new"
    mv "$unit_file.new" "$unit_file"
    chmod 0755 "$(dirname "$properties_file")"
    rm -f "$instance_file"
    place_link "$current" "$releases/$(cat "$1/release")"
}

# Ends the turn of a server that failed a gate, and restores its last healthy revision.
go_back() { # go_back GATE SINCE: the gate and how it failed; shows the log since then
    say "gate failed: $1"
    # After a rehearsal, the log may quote visitors' sessions.
    [ "${1%%:*}" = rehearsal ] || print_log "$2"
    own=$(systemctl show -p MainPID --value "$unit")
    holder=$(ss -Hltnp "sport = :$port" | grep -v "pid=$own," || true)
    [ -z "$holder" ] || say "port $port is in use by: $holder"
    if [ -e "$healthy/fingerprint" ]; then
        put_in_place "$healthy"
        find_port
        # This revision has already passed the checks with test visitors, so readiness is enough.
        if gate_start && gate_readiness; then
            say "outcome: restored"
            exit 1
        fi
    fi
    systemctl disable --quiet --now "$unit" || true
    say "outcome: out"
    exit 1
}
