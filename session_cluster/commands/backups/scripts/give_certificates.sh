# shellcheck shell=sh
# Prints those of `paths` that exist on this load balancer, certificates with their keys, as a
# base64-encoded tar.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
for path in $paths; do
    [ ! -e "$path" ] || printf '%s\n' "${path#/}" >>"$work/there"
done
[ -e "$work/there" ] || {
    echo "found no certificate in $paths"
    exit 1
}
tar -c -C / -T "$work/there" -f "$work/copy"
base64 -w 65536 "$work/copy"
