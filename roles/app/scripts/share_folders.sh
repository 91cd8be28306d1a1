# shellcheck shell=sh
# Fails unless the app's user has an ACL on each folder of the old, hand-made app that the kit takes over. If `shares`
# is set, the script adds the missing ACLs. No owner is changed, and the old app can use the files that the new app
# writes.
. engine/scripts/parts/common.sh
. app/scripts/parts/entering.sh

share() { # share FOLDER
    # On a server that was added later, the folder doesn't exist yet and is created empty.
    if ! create_and_enter "$1" 0755 "$app_name:$app_name"; then
        say "adopt_folders has $1, which is not a folder or has a symlink in its path: it resolves to $(realpath -m "$1")." \
            "If the app should have access, list the resolved path."
        exit 1
    fi
    above=${1%/*}
    # Let the app traverse the parent folders. Below /home and /root that is unnecessary, because the app's sandbox
    # replaces the parents with folders that anyone can enter.
    while [ -n "$above" ] && [ "${1#/home/}" = "$1" ] && [ "${1#/root/}" = "$1" ]; do
        [ -n "$(find "$above" -maxdepth 0 -perm -001)" ] || (enter "$above" && setfacl -m "u:$app_name:x" .)
        above=${above%/*}
    done
    # The top folder gets its ACL last, because that ACL marks the work as done, and an interrupted attempt must be
    # repeated. -execdir and -P avoid following symlinks. Root's executables are skipped, because the app must not be
    # able to edit a program that root may run.
    find . -xdev -depth -type f ! \( -user root -perm /111 \) -execdir setfacl -P -m "u:$app_name:rwX" {} +
    # New files belong to the app's group. Add a default ACL for each folder's group, such as the group of nginx, so
    # that it can read new files too.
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
