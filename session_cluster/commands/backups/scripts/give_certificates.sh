# shellcheck shell=sh
# Prints this load balancer's certificates and keys (`paths`) as a base64-encoded tar. Skips missing paths.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
for path in $paths; do
    if [ -L "$path" ] && [ -f "$path" ]; then
        # Save the link's target as a private file, because only its folder may have kept a key private.
        tar -r -C / -f "$work/copy" --dereference --mode=go= "${path#/}"
    elif [ -e "$path" ]; then
        # Links inside a folder stay links, because certbot needs them.
        tar -r -C / -f "$work/copy" "${path#/}"
    fi
done
[ -e "$work/copy" ] || {
    echo "found no certificate in $paths"
    exit 1
}
base64 -w 65536 "$work/copy"
