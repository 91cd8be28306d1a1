# shellcheck shell=sh
# Prints the database migrations of a revision (a release plus its settings). Each `listed` line comes from the list
# that the kit stored with the revision.
#
# That list may be missing or incomplete if a previous kit version deployed the revision. As a fallback, the variable
# `files` names migration files to search for. The script prints a `contains` line for each name that occurs in the JARs
# of the release. grep can find the names because a ZIP archive stores file names as plain text.
if [ -e "$state/revisions/$revision/migrations" ]; then
    sed 's/^/listed /' "$state/revisions/$revision/migrations"
fi
if [ -n "$files" ]; then
    cd "$releases/${revision%.*}" || exit
    set -- ./*.[jw]ar lib/*.jar
    printf '%s\n' "$files" | LC_ALL=C grep -saohF -f - "$@" | sort -u | sed 's/^/contains /'
fi
