# shellcheck shell=sh
# Gives the new app access to the old app's data folders (`folders`) when the kit takes over a hand-made site. The
# script uses ACLs and changes no owner. The old app can also use the files that the new app writes.
#
# If `shares` is set, the script adds the missing ACLs. Otherwise it only checks, and fails if a folder has no ACL for
# the new app's user.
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
    # Let the app read and write the existing files. -execdir and -P avoid following symlinks.
    #
    # Executables that root owns are skipped, because the app should not edit a program that root may run. This
    # protection is incomplete: the app may write to the folder, so it can still replace such a file.
    find . -xdev -depth -type f ! \( -user root -perm /111 \) -execdir setfacl -P -m "u:$app_name:rwX" {} +
    # Files that the new app creates belong to the app's group. If a folder's group (for example www-data) can read the
    # folder, add a default ACL so that this group can read the new files too.
    find . -xdev -depth -type d -perm -050 -execdir \
        sh -c 'setfacl -P -m "d:g:$(stat -c %g "$1"):rx" "$1"' sh {} \;
    # Let the app write to the folders. The ACL on FOLDER itself marks the work as complete, so -depth processes FOLDER
    # last. If the script is interrupted, FOLDER still lacks the ACL, and the next deploy repeats the work.
    find . -xdev -depth -type d -execdir setfacl -P -m "u:$app_name:rwx,d:u:$app_name:rwx,d:u:$(stat -c %u .):rwx" {} +
}

[ -z "$shares" ] || wait_for_other_runs "$state" "$busy_timeout"
for folder in $folders; do
    ! getfacl -p "$folder" 2>/dev/null | grep -q "^default:user:$app_name:" || continue
    [ -n "$shares" ] || exit 1
    share "$folder"
done
