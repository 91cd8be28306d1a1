# shellcheck shell=sh disable=SC2086,SC2154
# Inspects the paths that the kit uses for an app. From the output, entries.py determines whether the kit or someone
# else created each path. The output has three kinds of lines:
#   entry ...     the type, owner, mode, path and link target of an existing file or folder
#   marked PATH   a file that contains the comment with which the kit marks its own files
#   empty PATH    an empty folder, or a file without text

print_entries() {
    columns='entry %y\t%u\t%m\t%p\t%l\n'
    # List the existing files once, and give grep and find the same list. Otherwise, a file that the kit creates between
    # the two commands would get an `entry` line but no `marked` line. The file would seem to belong to someone else.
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
