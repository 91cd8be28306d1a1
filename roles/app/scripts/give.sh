# shellcheck shell=sh
# Writes a release and one of its revisions (the settings that it ran with) to standard output as a tar archive, to be
# copied to a server that lacks them. Fails if either is missing or incomplete.
[ -e "$state/revisions/$revision/fingerprint" ] || exit 1
env -C "$releases/$release" sha256sum --status -c SHA256SUMS 2>/dev/null || exit 1
tar -c -C "$releases" "$release" -C "$state/revisions" "$revision"
