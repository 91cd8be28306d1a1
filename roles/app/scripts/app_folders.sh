# shellcheck shell=sh
# Fails unless the app's user can write to every folder in `folders`. If `creates` is set, the script first creates the
# missing folders.
. engine/scripts/parts/common.sh
. app/scripts/parts/entering.sh

create() { # create FOLDER
    if ! create_and_enter "$1" 0750 "$user:$group"; then
        say "app_folders has $1, which doesn't exist and has a symlink in its path: create it for the user $user."
        exit 1
    fi
}

# Exits unless the app's user can write to FOLDER. The script doesn't fix that with chown, because an existing folder
# may belong to another program.
require() { # require FOLDER
    # For a folder below /home or /root, ignore the permissions of the parent folders. systemd bind-mounts the folder
    # into the app's sandbox, so the app needs no access to the parents. To skip the parents, the script enters the
    # folder as root, and then tests the relative path "." as the app's user.
    case $1 in /home/* | /root/*) path=. ;; *) path=$1 ;; esac
    ! (cd "$1" 2>/dev/null && setpriv --reuid="$user" --regid="${group:-$(id -g "$user")}" --init-groups \
        sh -c "[ -d $path/. ] && [ -w $path ]") || return 0
    say "app_folders has $1 ($(stat -L -c '%A %U:%G' "$1")), but the user $user can't write there." \
        "If it is only for this app, run \`sudo chown -R $user: $1\` on this host." \
        "The user must also be able to enter the folders above it."
    exit 1
}

[ -z "$creates" ] || wait_for_other_runs "$state" "$busy_timeout"
for folder in $folders; do
    [ -z "$creates" ] || [ -e "$folder" ] || create "$folder"
    require "$folder"
done
