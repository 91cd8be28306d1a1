# shellcheck shell=sh
# Prints the migrations of a revision. An earlier kit has listed none or not all, so it also prints those of `files`
# that the release contains: a ZIP archive has its names as plain text.
if [ -e "$state/revisions/$revision/migrations" ]; then
    sed 's/^/listed /' "$state/revisions/$revision/migrations"
fi
if [ -n "$files" ]; then
    cd "$releases/${revision%.*}" || exit
    set -- ./*.[jw]ar lib/*.jar
    printf '%s\n' "$files" | LC_ALL=C grep -saohF -f - "$@" | sort -u | sed 's/^/contains /'
fi
