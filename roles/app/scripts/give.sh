# shellcheck shell=sh
# Writes a tar archive of a release and one of its revisions (the settings that the release ran with) to standard
# output. The kit copies the archive to a server that lacks the revision. The script fails if the release or the
# revision is missing or incomplete on this host.
[ -e "$state/revisions/$revision/fingerprint" ] || exit 1
env -C "$releases/$release" sha256sum --status -c SHA256SUMS 2>/dev/null || exit 1
tar -c -C "$releases" "$release" -C "$state/revisions" "$revision"
