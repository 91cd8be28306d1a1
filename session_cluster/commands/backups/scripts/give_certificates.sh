# shellcheck shell=sh
# Prints this load balancer's certificates and keys (`paths`) as a base64-encoded tar. Skips missing paths.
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
