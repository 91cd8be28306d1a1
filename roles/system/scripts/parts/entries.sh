# shellcheck shell=sh disable=SC2086,SC2154
# Prints the type, owner and mode of the files and folders that are named after the app, and whether they are empty or
# marked as made by the kit. entries.py parses the output.

print_entries() {
    columns='entry %y\t%u\t%m\t%p\t%l\n'
    # The kit's supervisor service and other commands may add or remove files while this function runs. A file that grep
    # has missed would seem not to be made by the kit, so print only files that exist both before and after grep.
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
    # A folder may be a link to another disk.
    find -H $named_folders -maxdepth 0 -printf "$columns" || true
    for folder in $named_folders; do
        [ ! -d "$folder" ] || [ -n "$(find "$folder/" -mindepth 1 -name lost+found -prune -o -print -quit)" ] ||
            echo "empty $folder"
    done
} 2>/dev/null
