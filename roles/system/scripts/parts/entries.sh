# shellcheck shell=sh disable=SC2086,SC2154
# Prints the type, owner and mode of the files and folders that are named after the app. Also prints which of them are
# empty, and which files contain the marker comment that identifies the kit's files. entries.py parses the output.

print_entries() {
    columns='entry %y\t%u\t%m\t%p\t%l\n'
    # First collect the files that exist now, so that grep and find examine the same files. Otherwise one of the kit's
    # services or commands could create a file after grep has searched for the marker. find would then list that file,
    # and the kit would conclude from the missing marker that someone else had made it.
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
