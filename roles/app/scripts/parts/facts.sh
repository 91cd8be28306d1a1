# shellcheck shell=sh disable=SC2154
# Reports what an app server runs, and the revisions that it has kept for rollbacks.

# Prints the app's settings. Redis is ADDRESS:PORT, with an IPv6 address in brackets; if there are
# several, they are Sentinels.
print_environment() {
    awk '
        sub(/^# .*Session profile: /, "") { print "sessions " $0 }
        sub(/^# Actuator: /, "") { print "actuator " $0 }
        match($0, /^[A-Z0-9_]+="/) && /"$/ {
            given[substr($0, 1, RLENGTH - 2)] = substr($0, RLENGTH + 1, length($0) - RLENGTH - 1)
        }
        END {
            print "own_port " given["SERVER_PORT"]
            places = given["SPRING_DATA_REDIS_SENTINEL_NODES"]
            gsub(/,/, " ", places)
            address = given["SPRING_DATA_REDIS_HOST"]
            if (address ~ /:/) address = "[" address "]"
            if (address != "") places = places " " address ":" given["SPRING_DATA_REDIS_PORT"]
            print "session_redis " places
            if (given["SPRING_DATA_REDIS_SSL_ENABLED"] == "true") print "session_tls yes"
            print "session_namespace " given["SPRING_SESSION_REDIS_NAMESPACE"]
            if (places != "" && given["SPRING_SESSION_REDIS_CONFIGUREACTION"] != "none")
                print "sets_up_redis yes"
        }' "$running_environment" 2>/dev/null
}

# Reports if the process is running, and if it started with the current files. systemd's times are in
# whole seconds.
print_process() {
    shown=$(TZ=UTC systemctl show -p ActiveState -p ExecMainStartTimestamp "$unit")
    active=${shown#*ActiveState=}
    started=${shown#*ExecMainStartTimestamp=}
    started=${started%%
*}
    echo "active ${active%%
*}"
    [ -n "$started" ] || return 0
    changed=$(find "$environment_file" "$properties_file" "$unit_file" "$current" -maxdepth 0 \
        -newerct "1 second $started" 2>/dev/null)
    # A failed release next to it has replaced the files for a moment.
    [ -n "$changed" ] && [ "$(cat "$state/started-from" 2>/dev/null)" != "$(main_process) $fingerprint" ] ||
        echo "fresh yes"
}

# Another release may still run, for the visitors who have a session there.
print_old_instance() {
    old_instance_runs || return 0
    sed 's/=/ /' "$state/old-instance"
    sed -n 's/^VmRSS:[[:space:]]*\([0-9]*\)[0-9]\{3\} kB$/old_mb \1/p' "/proc/$old_process/status"
    ! systemctl is-active --quiet "$previous_unit" || echo "old_ends yes"
    instance_port=$old_port
    print_sessions_in_memory old_sessions
}

print_app() {
    # A run was interrupted after it had installed the next release's files.
    running_environment=$environment_file
    [ ! -e "$state/starting" ] || running_environment=$healthy/environment
    release=$(readlink "$current") && release=${release##*/}
    echo "release $release"
    fingerprint=$(fingerprint_of "$environment_file" "$properties_file" "$unit_file" "$release")
    echo "fingerprint $fingerprint"
    print_environment
    instance_port=$(serving_port)
    echo "port $instance_port"
    print_process
    ask_readiness
    echo "answered $status"
    print_sessions_in_memory sessions_in_memory
    exposed=$(find "$environment_file" "$properties_file" -perm /007 2>/dev/null)
    [ -z "$exposed" ] || echo "exposed yes"
}

# There may be a hundred revisions, so a single process reads them all.
print_kept() {
    set -- "$state/revisions"/*/fingerprint
    [ ! -e "$1" ] || awk '
        function first_of(file, line) {
            getline line < file
            close(file)
            return line
        }
        BEGIN {
            for (place = 1; place < ARGC; place++) {
                folder = ARGV[place]
                sub(/[/]fingerprint$/, "", folder)
                name = folder
                sub(/.*[/]/, "", name)
                environment = folder "/environment"
                named = ""
                while ((getline line < environment) > 0 && line ~ /^#/)
                    if (sub(/^# .*Session profile: |^# Actuator: /, "", line)) named = named " " line
                close(environment)
                print "kept " name, first_of(folder "/release"), first_of(folder "/fingerprint") named
            }
        }' "$@"
    for list in history rolled-back; do
        [ ! -e "$state/$list" ] || sed "s/^/$list /" "$state/$list"
    done
}

print_releases() {
    for folder in "$releases"/*/; do
        [ -e "$folder/SHA256SUMS" ] || continue
        name=${folder%/}
        name=${name##*/}
        echo "installed $name"
        # Checksums take CPU time from the site, so only the running and the requested release are checked.
        case " ${release:-} $asked_release " in
        *" $name "*) (cd "$folder" && sha256sum --status -c SHA256SUMS 2>/dev/null) && echo "whole $name" ;;
        esac
    done
    [ -e "$releases/$asked_release/SHA256SUMS" ] ||
        sed -n 's/^\([0-9a-f]*\) .*\.jar$/library \1/p' "$current/SHA256SUMS" 2>/dev/null || true
    [ -z "$java" ] || ! wants_archive "$java" "$releases/${asked_release:-${release:-}}" ||
        systemctl is-active --quiet "$archive_unit" || echo "wants_archive yes"
}

print_javas() { # sets java to the one in the app's unit, or else the configured one
    java=$(asked_java "$java_command" "$java_package")
    version=
    [ -z "$java" ] || { version=$(version_of_java "$java") && printf 'java %s\njava_version %s\n' "$java" "$version"; }
    running=$(sed -n 's/^ExecStart=\([^ ]*\) .*/\1/p' "$unit_file" 2>/dev/null)
    if [ -x "$running" ]; then
        [ "$running" = "$java" ] || version=$(version_of_java "$running")
        printf 'running_java %s\nrunning_java_version %s\n' "$running" "$version"
        java=$running
    fi
    for path in ${java_package:+/usr/lib/jvm/java-[1-9][0-9]-openjdk-*/bin/java}; do
        version=${path#*/java-}
        [ ! -x "$path" ] || echo "openjdk ${version%%-*} $path"
    done
}

print_app_facts() {
    user=$(getent passwd "$app_name") && home=${user%:*} && echo "app_user ${home##*:}:${user##*:}"
    stat -c 'folder %n %U:%G %a' "${releases%/*}" "$releases" 2>/dev/null
    sed -n 's/^net.ipv4.tcp_retries2 = /sends_again /p' "$sysctl_of_apps" 2>/dev/null
    print_javas
    [ ! -e "$unit_file" ] || print_app
    print_line healthy "$healthy/fingerprint"
    [ ! -L "$healthy" ] || { revision=$(readlink "$healthy") && echo "revision ${revision##*/}"; }
    print_line previous "$state/previous"
    print_old_instance
    [ -z "$(find "$app_state" -type f -print -quit 2>/dev/null)" ] || echo "keeps_files yes"
    [ ! -e "$moved" ] || echo "moved yes"
    print_kept
    print_releases
}
