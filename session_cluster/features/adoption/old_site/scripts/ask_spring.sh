# shellcheck shell=sh disable=SC2154
# Starts the old app's JAR with the kit's library, which prints the asked properties and ends the JVM before the app
# creates its beans. The sandbox has no network and can't write, in case the library doesn't get that far. Of the app's
# own output, which may contain secrets, only the names of exceptions leave the host.

if awk '/^MemAvailable:/ { exit $2 >= 200 * 1024 }' /proc/meminfo; then
    echo "failure the host has less than 200 MB of memory available"
    exit
fi

temporary=$(mktemp -d /run/session-cluster-query.XXXXXX) || exit
trap 'rm -rf "$temporary"' EXIT
trap 'exit 1' HUP INT PIPE TERM
printf '%s' "$loader" | base64 -d >"$temporary/loader.jar"
printf '%s' "$library" | base64 -d >"$temporary/library.jar"
printf '%s' "$environment" >"$temporary/environment"
printf '%s' "$arguments" >"$temporary/arguments"
chmod 0400 "$temporary/environment" "$temporary/arguments"
chown "$user_id" "$temporary/arguments"
chmod 0755 "$temporary"

set -f
IFS='
'
set --
for directive in $sandbox; do
    set -- "$@" -p "$directive"
done
systemd-run --quiet --wait --collect --pipe --description="Read the configuration of an app" "$@" \
    -p User="$user_id" -p EnvironmentFile="$temporary/environment" --working-directory="$folder" \
    "$java" "-javaagent:$temporary/loader.jar" "@$temporary/arguments" 2>&1 |
    LC_ALL=C sed -nE 's/^session-cluster-answer //p; t
        s/^(Exception in thread "main" |Caused by: )?([a-z]+\.[A-Za-z0-9.$]+(Exception|Error))(:.*)?$/failure \2/p'
