# shellcheck shell=sh
# Prints this load balancer's certificates and keys (`paths`) as a base64-encoded tar. Skips missing paths.
set -eu
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
for path in $paths; do
    if [ -L "$path" ] && [ -f "$path" ]; then
        # Save the file that the symlink points to, with access for its owner only. A world-readable key may have been
        # protected by the permissions of its folder, which the backup doesn't include.
        tar -r -C / -f "$work/copy" --dereference --mode=go= "${path#/}"
    elif [ -e "$path" ]; then
        # If the path is a folder, save the symlinks in it as symlinks. certbot renews a certificate only if the files
        # under /etc/letsencrypt/live are symlinks.
        tar -r -C / -f "$work/copy" "${path#/}"
    fi
done
[ -e "$work/copy" ] || {
    echo "found no certificate in $paths"
    exit 1
}
base64 -w 65536 "$work/copy"
