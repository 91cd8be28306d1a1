# shellcheck shell=sh disable=SC2086,SC2154
# Prints the type, owner and mode of the files and folders that are named after the app, and reports the empty ones.
# Also reports the files with the marker, a comment that the kit puts in its files. entries.py parses the output.

print_entries() {
    columns='entry %y\t%u\t%m\t%p\t%l\n'
    # Collect the existing files first, so that grep and find examine the same list. The kit might create a file after
    # grep has run but before find runs. Without a fixed list, that file would be reported without its marker, and so be
    # mistaken for a file that the kit did not write.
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
