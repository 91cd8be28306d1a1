# shellcheck shell=sh
# Prints a revision and its release as a tar, for a server that lacks them. Fails if either is
# missing or incomplete.
[ -e "$state/revisions/$revision/fingerprint" ] || exit 1
env -C "$releases/$release" sha256sum --status -c SHA256SUMS 2>/dev/null || exit 1
tar -c -C "$releases" "$release" -C "$state/revisions" "$revision"
