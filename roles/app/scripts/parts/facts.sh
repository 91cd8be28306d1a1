# shellcheck shell=sh disable=SC2154
# Prints facts about the app's system user and the installed Java versions, which roles/app/facts.py parses. The facts
# about the app's JVM instances and releases come from the agent (the kit's Python code on the host).

# Prints the installed Java versions. Also sets the variable `java` to the path of the Java that the deployed app uses.
# If the app is not deployed yet, or its Java has been removed, the path comes from the settings instead.
print_javas() {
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

print_login_shell() {
    account=$(getent passwd "${SUDO_USER:-${DOAS_USER:-root}}" || true)
    echo "login_shell ${account##*:}"
}

print_app_facts() {
    print_login_shell
    user=$(getent passwd "$app_name") && home=${user%:*} && echo "app_user ${home##*:}:${user##*:}"
    [ -n "$user" ] || ! getent group "$app_name" >/dev/null || echo "has_app_group yes"
    stat -c 'folder %n %U:%G %a' "${releases%/*}" "$releases" 2>/dev/null
    [ ! -e "$sysctl_of_apps" ] || echo "has_short_tcp_timeout yes"
    print_javas
    file=$(find "$app_state" -type f ! -name '*.log' ! -name '*.log[.-]*' ! -path "$app_state/logs/*" \
        -printf %p -quit 2>/dev/null | tr '\000-\037' '?')
    [ -z "$file" ] || printf 'state_file %s\n' "$file"
    release=${desired_release:-$(readlink "$current")}
    [ -z "$java" ] || ! wants_archive "$java" "$releases/${release##*/}" ||
        systemctl is-active --quiet "$archive_unit" || echo "wants_archive yes"
    for process in $(pgrep -f "^[^ ]*java .*-XX:ArchiveClassesAtExit=$releases/"); do
        awk '/^RssAnon:/ { print "archiving_mb", int($2 / 1024) }' "/proc/$process/status" 2>/dev/null
    done
}

print_slots_and_releases() {
    for record in "$slots" "$healthy" "$state/revisions" "$releases"/*/SHA256SUMS; do
        [ ! -e "$record" ] || { ask_agent queries.app_facts; return; }
    done
}

print_app_health() { ask_agent queries.app_health; }
