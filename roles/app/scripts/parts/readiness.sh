# shellcheck shell=sh disable=SC2034,SC2154
# The health checks on an app server itself; `failure` says which one failed and how.

stays_up() {
    systemctl is-active --quiet "$slot_unit" && return 0
    failure="start: the app did not stay up"
    return 1
}

# Spring opens its port only when the app has started completely, so waiting doesn't change an answer. The few
# seconds are for apps that let something else answer while they start.
await_readiness() {
    final='' deadline=$(($(now) + readiness_timeout))
    while stays_up; do
        ask_readiness
        case "$status" in
        200) return 0 ;;
        000 | 5??) final= ;;
        *) final=${final:-$(($(now) + 3))} ;;
        esac
        if [ "$(now)" -ge "${final:-$deadline}" ]; then
            failure="readiness: $(what_it_answers) for $readiness_timeout s"
            [ -z "$final" ] || failure="readiness: $(what_it_answers), and waiting does not change that. $(cure)"
            return 1
        fi
        rest
    done
    return 1
}

what_it_answers() {
    case "$answer" in
    000*) echo "$url gave no answer" ;;
    3??" "?*) echo "$url answered $status and redirects to ${answer#* }" ;;
    *) echo "$url answered $status" ;;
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
