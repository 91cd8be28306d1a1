# shellcheck shell=sh
# When the kit takes over a hand-made site, the new app needs access to the old app's data folders (`folders`). This
# script fails unless each folder has an ACL for the new app's user. If `shares` is set, the script adds the missing
# ACLs instead. No owner is changed, and the old app can use the files that the new app writes.
. engine/scripts/parts/common.sh
. app/scripts/parts/entering.sh

share() { # share FOLDER
    # On a server that never ran the old app, the folder doesn't exist yet and is created empty.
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
    # -depth makes FOLDER itself get its ACL last. The loop at the end of this script skips a folder that has the ACL,
    # so this order ensures that interrupted work is repeated. -execdir and -P avoid following symlinks. Executables
    # that root owns get no ACL, because the app should not edit a program that root may run. The app can still
    # replace such a file, since it may write to the folder.
    find . -xdev -depth -type f ! \( -user root -perm /111 \) -execdir setfacl -P -m "u:$app_name:rwX" {} +
    # Files that the new app creates belong to the app's group. If a folder's group (for example www-data) can read the
    # folder, add a default ACL so that this group can read the new files too.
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
