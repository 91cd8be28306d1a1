# shellcheck shell=sh
# Prints a line for each folder in `folders`: its path, whether it has files, and the type and source of its file system.
for folder in $folders; do
    existing=$folder
    until [ -e "$existing" ]; do existing=$(dirname "$existing"); done
    # The search also makes systemd's automount mount the folder.
    file=$(find "$folder/" -type f ! -name '*.log' ! -name '*.log[.-]*' -print -quit 2>/dev/null)
    if [ -n "$file" ]; then content=files; else content=empty; fi
    echo "storage $folder $content $(findmnt -n -r -o FSTYPE,SOURCE -T "$existing" | tail -n 1)"
done
