# shellcheck shell=sh
# Checks that the app can run as the user in the setting app_user, and prints the first missing prerequisite: the user,
# the group, the working directory or Java.
lacks() {
    echo "lacks $1"
    exit 0
}

as_user() { setpriv --reuid="$user" --regid="${group:-$(id -g "$user")}" --init-groups -- "$@" 2>/dev/null; }

getent passwd "$user" >/dev/null || lacks user
[ -z "$group" ] || getent group "$group" >/dev/null || lacks group
# Test the paths with the user's permissions. Root could succeed where the app would fail. Root could also follow a
# symlink that the user has pointed at a protected directory.
as_user env -C "$directory" true || lacks directory
[ -z "$java_command" ] || as_user test -f "$java_command" -a -x "$java_command" || lacks java
