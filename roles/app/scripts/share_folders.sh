# shellcheck shell=sh
# Fails unless the app's user has an ACL on the folders of an adopted app. With `shares`, it adds them. Owners stay,
# and the old app can use what the new one writes.
. engine/scripts/parts/common.sh
. app/scripts/parts/entering.sh

share() { # share FOLDER
    # A server that was added later starts with an empty one.
    if ! create_and_enter "$1" 0755 "$app_name:$app_name"; then
        say "adopt_folders has $1, which is no folder or behind a link: it leads to $(realpath -m "$1")." \
            "Name the folder itself, if the app should have it."
        exit 1
    fi
    above=${1%/*}
    # The app's view of the home folders has open ones instead.
    while [ -n "$above" ] && [ "${1#/home/}" = "$1" ] && [ "${1#/root/}" = "$1" ]; do
        [ -n "$(find "$above" -maxdepth 0 -perm -001)" ] || (enter "$above" && setfacl -m "u:$app_name:x" .)
        above=${above%/*}
    done
    # The folder itself comes last, so that an interrupted run is repeated. -execdir and -P follow no link.
    # Root's programs stay as they are, because root may run them.
    find . -xdev -depth -type f ! \( -user root -perm /111 \) -execdir setfacl -P -m "u:$app_name:rwX" {} +
    # New files get the app's group, so the group that can read a folder, such as nginx's, needs an entry.
    find . -xdev -depth -type d -perm -050 -execdir \
        sh -c 'setfacl -P -m "d:g:$(stat -c %g "$1"):rx" "$1"' sh {} \;
    find . -xdev -depth -type d -execdir setfacl -P -m "u:$app_name:rwx,d:u:$app_name:rwx,d:u:$(stat -c %u .):rwx" {} +
}

[ -z "$shares" ] || wait_for_other_runs "$state" "$busy_timeout"
for folder in $folders; do
    ! getfacl -p "$folder" 2>/dev/null | grep -q "^default:user:$app_name:" || continue
    [ -n "$shares" ] || exit 1
    share "$folder"
done
