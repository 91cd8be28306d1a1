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
        }' "$slot_environment" 2>/dev/null
}

# For JVMs without slot.xml. From loopback, so that the supervisor doesn't take it for a visitor.
ask_for_sessions() { # sets live, if the app exposes its metrics
    url_of Actuator "$actuator"
    case "$url" in "http://["*) from=::1 ;; *) from=127.0.0.1 ;; esac
    # Without this header, Spring Security would create a session to continue the request after a login.
    metric=$(curl --noproxy '*' -s --max-time 3 --interface "$from" -H 'X-Requested-With: XMLHttpRequest' \
        "$url$sessions_metric")
    [ "${metric##*'"value":'}" = "$metric" ] || { live=${metric##*'"value":'} && live=${live%%[!0-9]*}; }
}

print_slot() {
    [ ! -e "$slot_folder/suspended" ] || echo "${slot}_is_suspended yes"
    print_line "${slot}_candidate" "$slot_folder/candidate/release"
    print_line "${slot}_lost" "$slot_folder/lost"
    [ "$slot_state" != empty ] || return 0
    read -r its_release <"$slot_files/release"
    count_sessions
    [ -n "$live" ] || [ "$slot_store" = clustered ] || ask_for_sessions
    is_fresh=no its_unit=$slot_unit_file
    if [ "$slot_unit" = "$unit" ]; then
        its_unit=$unit_file
        [ "$slot_state" = active ] && ! runs_healthy_revision || is_fresh=yes
    else
        process=$(slot_process)
        ! cat "$slot_environment" "$slot_properties" "$slot_unit_file" | sha256sum |
            cmp -s - "$slot_runtime@$slot.sum" || is_fresh=yes
        has_its_files || is_fresh=no
    fi
    # A unit of format 2 needs no restart if its command is the same.
    lines=''
    ! grep -q '^ExecReload=' "$slot_unit_file" || lines='^ExecStart='
    its_fingerprint=$(grep "$lines" "$slot_unit_file" |
        fingerprint_of "$slot_environment" "$slot_properties" /dev/stdin "$its_release")
    printf "${slot}_%s %s\n" state "$slot_state" revision "$slot_revision" release "$its_release" \
        store "$slot_store" id "$slot_id" port "$slot_port" until "$slot_until" is_past "$slot_is_past" \
        process "$process" mb "$(megabytes_of "$process")" start_mb "$slot_start_mb" is_fresh "$is_fresh" \
        fingerprint "$its_fingerprint" sessions "$live" unsaveable "$unsaveable"
    ! listens || echo "${slot}_listens yes"
    [ "$slot_state" != active ] || print_active_slot
}

print_active_slot() {
    release=$(readlink "$current") && release=${release##*/}
    echo "release $release"
    echo "fingerprint $(fingerprint_of "$environment_file" "$properties_file" "$its_unit" "$release")"
    print_environment
    [ "$process" = 0 ] || echo "active active"
    [ "$is_fresh" = no ] || echo "fresh yes"
    ask_readiness
    printf '%s %s\n' port "$slot_port" answered "$status" sessions_in_memory "$live"
    exposed=$(find "$environment_file" "$properties_file" -perm /007 2>/dev/null)
    [ -z "$exposed" ] || echo "exposed yes"
    [ -z "$(find "/proc/$process/fd" -lname "$app_logs/*" -print -quit 2>/dev/null)" ] || echo "writes_log_file yes"
}

print_slots() {
    if has_earlier_format; then
        for_each_instance print_slot
    elif [ -e "$slots" ]; then
        for name in blue green; do
            use_slot "$name"
            print_slot
        done
        ! systemctl is-enabled --quiet "$unit" || print_sum shared_by_slots "$unit_file" "$unit_options" \
            "$slot_options" "$slot_beans" "$slot_defaults" "$supervisor_unit_file" "$supervisor_script"
    fi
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
                    else if (sub(/^# Static files: /, "", line)) print "static_of " name, line
                close(environment)
                print "kept " name, first_of(folder "/release"), first_of(folder "/fingerprint") named
            }
        }' "$@"
    for list in "$state/revisions"/*/migrations; do
        folder=${list%/*}
        [ ! -e "$list" ] || echo "with_migrations ${folder##*/}"
    done
    for list in history rolled-back; do
        [ ! -e "$state/$list" ] || sed "s/^/$list /" "$state/$list"
    done
}

# Checksums take CPU time from the site, so they are compared only if a file is missing, or has been touched
# since SHA256SUMS was written.
is_whole() ( # is_whole FOLDER
    cd "$1" || exit
    [ "$(find . -name '*.[jw]ar' ! -newercc SHA256SUMS | sort)" = "$(cut -c67- SHA256SUMS | sort)" ] ||
        sha256sum --status -c SHA256SUMS 2>/dev/null
)

print_releases() {
    for folder in "$releases"/*/; do
        [ -e "$folder/SHA256SUMS" ] || continue
        name=${folder%/}
        name=${name##*/}
        echo "installed $name"
        case " ${release:-} $desired_release " in
        *" $name "*) ! is_whole "$folder" || echo "whole $name" ;;
        esac
    done
    [ -e "$releases/$desired_release/SHA256SUMS" ] ||
        sed -n 's/^\([0-9a-f]*\) .*\.jar$/library \1/p' "$current/SHA256SUMS" 2>/dev/null || true
    [ -z "$java" ] || ! wants_archive "$java" "$releases/${desired_release:-${release:-}}" ||
        systemctl is-active --quiet "$archive_unit" || echo "wants_archive yes"
}

print_javas() { # sets java to the one in the app's unit, or else the configured one
    java=$(desired_java "$java_command" "$java_package")
    version=
    [ -z "$java" ] || { version=$(version_of_java "$java") && printf 'java %s\njava_version %s\n' "$java" "$version"; }
    running=$(sed -n 's/^ExecStart=\([^ ]*\) .*/\1/p' "$healthy/unit" 2>/dev/null)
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
    [ -n "$user" ] || ! getent group "$app_name" >/dev/null || echo "has_app_group yes"
    stat -c 'folder %n %U:%G %a' "${releases%/*}" "$releases" 2>/dev/null
    sed -n 's/^net.ipv4.tcp_retries2 = /sends_again /p' "$sysctl_of_apps" 2>/dev/null
    print_javas
    print_slots
    print_line healthy "$healthy/fingerprint"
    [ ! -L "$healthy" ] || { revision=$(readlink "$healthy") && echo "revision ${revision##*/}"; }
    print_line previous "$state/previous"
    [ -z "$(find "$app_state" -type f -print -quit 2>/dev/null)" ] || echo "keeps_files yes"
    [ ! -e "$moved" ] || echo "moved yes"
    print_kept
    print_releases
}
