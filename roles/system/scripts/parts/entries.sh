# shellcheck shell=sh disable=SC2086,SC2154
# Prints the type, owner and mode of the files and folders that are named after the app, and whether they are empty or
# marked as made by the kit. entries.py parses the output.

print_entries() {
    columns='entry %y\t%u\t%m\t%p\t%l\n'
    # The kit's services and other commands may add or remove files while this function runs. If a file appeared between
    # grep and find, it would be listed without its mark, as if the kit had not made it. So first collect the files that
    # exist, and pass only those files to grep and find.
    set --
    for named_file in $named_files; do
        if [ -e "$named_file" ] || [ -L "$named_file" ]; then
            set -- "$@" "$named_file"
        fi
    done
    if [ "$#" -gt 0 ]; then
        grep -l -d skip -D skip 'Made by the deploy' "$@" | sed 's/^/marked /'
        grep -L -d skip -D skip '[[:alnum:]]' "$@" | sed 's/^/empty /'
        find "$@" -maxdepth 0 -printf "$columns" || true
    fi
    # -H follows a folder that is a symlink, for example to another disk.
    find -H $named_folders -maxdepth 0 -printf "$columns" || true
    for folder in $named_folders; do
        [ ! -d "$folder" ] || [ -n "$(find "$folder/" -mindepth 1 -name lost+found -prune -o -print -quit)" ] ||
            echo "empty $folder"
    done
} 2>/dev/null
