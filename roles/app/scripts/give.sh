# shellcheck shell=sh
# Prints a revision and its release as a tar, for a server that lacks them. Fails if either is
# missing or incomplete.
. app/scripts/parts/revisions.sh
has_whole "$revision" || exit 1
tar -c -C "$releases" "$release" -C "$revisions" "$revision"
