# shellcheck shell=sh
# Prints the stored list of migrations of a revision (a release plus its settings). Previous kit versions stored no list
# or an incomplete list, so the script also prints which of the migration file names in `files` occur in the JARs of the
# release. grep can find the names because a ZIP archive stores file names as plain text.
if [ -e "$state/revisions/$revision/migrations" ]; then
    sed 's/^/listed /' "$state/revisions/$revision/migrations"
fi
if [ -n "$files" ]; then
    cd "$releases/${revision%.*}" || exit
    set -- ./*.[jw]ar lib/*.jar
    printf '%s\n' "$files" | LC_ALL=C grep -saohF -f - "$@" | sort -u | sed 's/^/contains /'
fi
