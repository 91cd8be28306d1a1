# shellcheck shell=sh disable=SC2086,SC2154
# Prints what exists at the paths that are named after the app; entries.py reads it.

print_entries() {
    columns='entry %y\t%u\t%m\t%p\t%l\n'
    find $named_files -maxdepth 0 -printf "$columns" || true
    # A folder may be a link to another disk.
    find -H $named_folders -maxdepth 0 -printf "$columns" || true
    grep -l -d skip -D skip 'Made by the deploy' $named_files | sed 's/^/marked /'
    grep -L -d skip -D skip '[[:alnum:]]' $named_files | sed 's/^/empty /'
    for folder in $named_folders; do
        [ ! -d "$folder" ] || [ -n "$(find "$folder/" -mindepth 1 -name lost+found -prune -o -print -quit)" ] ||
            echo "empty $folder"
    done
} 2>/dev/null
