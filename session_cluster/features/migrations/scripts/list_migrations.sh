# shellcheck shell=sh
# Prints the database migrations of a revision (a release plus its settings).

# The kit stores a list of migrations with each revision. Print each line of that list with the prefix "listed".
if [ -e "$state/revisions/$revision/migrations" ]; then
    sed 's/^/listed /' "$state/revisions/$revision/migrations"
fi
if [ -e "$state/revisions/$revision/verdicts" ]; then
    sed 's/^/verdict /' "$state/revisions/$revision/verdicts"
fi
# The stored list may be missing or incomplete if a previous kit version deployed the revision. As a fallback, search
# the release's JARs for the migration files that the caller names in `files`. Print "contains NAME" for each match.
if [ -n "$files" ]; then
    cd "$releases/${revision%.*}" || exit
    set -- ./*.[jw]ar lib/*.jar
    # grep can search the JARs directly, because a ZIP archive stores file names as plain text.
    printf '%s\n' "$files" | LC_ALL=C grep -saohF -f - "$@" | sort -u | sed 's/^/contains /'
fi
