# shellcheck shell=sh
# Fails unless the app's user has an ACL on the folders of an adopted app. With `shares`, it adds them. Owners stay,
# and the old app can use what the new one writes.
. engine/scripts/parts/common.sh

share() { # share FOLDER
    # A server that was added later starts with an empty one.
    [ -e "$1" ] || install -d -o "$app_name" -g "$app_name" "$1"
    # The app may have placed a link, to get another folder.
    if [ "$(realpath "$1")" != "$1" ]; then
        say "adopt_folders has $1, which is behind a link: name $(realpath "$1") instead."
        exit 1
    fi
    above=${1%/*}
    # The app's view of the home folders has open ones instead.
    while [ -n "$above" ] && [ "${1#/home/}" = "$1" ] && [ "${1#/root/}" = "$1" ]; do
        [ -n "$(find "$above" -maxdepth 0 -perm -001)" ] || setfacl -m "u:$app_name:x" "$above"
        above=${above%/*}
    done
    # The folder itself comes last, so that an interrupted run is repeated.
    find "$1" -xdev -depth -type f -exec setfacl -m "u:$app_name:rw" {} +
    find "$1" -xdev -depth -type d -exec setfacl -m "u:$app_name:rwx,d:u:$app_name:rwx,d:u:$(stat -c %u "$1"):rwx" {} +
}

[ -z "$shares" ] || wait_for_other_runs "$state" "$busy_timeout"
for folder in $folders; do
    ! getfacl -p "$folder" 2>/dev/null | grep -q "^default:user:$app_name:" || continue
    [ -n "$shares" ] || exit 1
    share "$folder"
done
