# shellcheck shell=sh disable=SC2154
# The gates that an app server must pass on its own host; failed_gate says which one failed and how.

timed() { # timed GATE COMMAND...: records its duration for the report of the run
    gate=$1 exit_code=0
    shift
    clock
    gate_began=$centiseconds
    "$@" || exit_code=$?
    clock
    grep -qs "^$lock_id " "$state/checks" || rm -f "$state/checks"
    echo "$lock_id $gate $((centiseconds - gate_began)) $exit_code" >>"$state/checks"
    return "$exit_code"
}

gate_start() {
    systemctl daemon-reload
    systemctl reset-failed "$unit" 2>/dev/null || true
    systemctl is-enabled --quiet "$unit" || systemctl enable --quiet "$unit"
    # Stopped separately, since a stop may take longer than start_timeout.
    systemctl stop "$unit" 2>/dev/null || true
    started=$(now)
    timeout "$start_timeout" systemctl start "$unit" && stays_up && return 0
    failed_gate=${failed_gate:-"start: systemd did not start the unit within $start_timeout s"}
    return 1
}

stays_up() {
    case "$(systemctl show -p ActiveState -p NRestarts --value "$unit" | tr '\n' ' ')" in
    "active 0 " | "0 active ") ;;
    *)
        failed_gate="start: the unit did not stay up"
        return 1
        ;;
    esac
}

# The readiness gate: the app itself reports if it can get requests.

# Spring opens its port only when the app has started completely, so waiting doesn't change an answer. The few
# seconds are for apps that let something else answer while they start.
settled_seconds=3

gate_readiness() {
    settled=
    while stays_up; do
        ask_readiness
        moment=$(now)
        case "$status" in
        200) return 0 ;;
        000 | 5??) settled= ;;
        *) settled=${settled:-$moment} ;;
        esac
        if [ -n "$settled" ] && [ "$moment" -ge "$((settled + settled_seconds))" ]; then
            failed_gate="readiness: $(what_it_answers), and waiting does not change that. $(cure)"
            return 1
        fi
        if [ "$moment" -ge "$((started + readiness_timeout))" ]; then
            failed_gate="readiness: $(what_it_answers) for $readiness_timeout s"
            return 1
        fi
        rest
    done
    return 1
}

what_it_answers() {
    case "$answer" in
    000*) echo "$readiness_url gave no answer" ;;
    3??" "?*) echo "$readiness_url answered $status and redirects to ${answer#* }" ;;
    *) echo "$readiness_url answered $status" ;;
    esac
}

cure() {
    case "$status" in
    401 | 403)
        echo "The app requires a login there: permit that path in its Spring Security configuration" \
            "(nginx hides it from visitors), or set readiness_path to a path that needs no login."
        ;;
    404)
        echo "If the app has no Actuator, add it (spring-boot-starter-actuator), or set readiness_path" \
            "to a path that answers 200. If the JAR has a built-in context path or base path, set" \
            "readiness_path to the whole path; if it has management.server.port, set readiness_port."
        ;;
    3??)
        echo "If that is a login page, permit the path in the app's Spring Security configuration, and" \
            "check that the app has Actuator (spring-boot-starter-actuator): missing pages may redirect" \
            "to the login too. If that is https, let the app answer this path over http. Or set" \
            "readiness_path to another path."
        ;;
    *) echo "Set readiness_path to a path that answers 200 once the server can get requests." ;;
    esac
}
