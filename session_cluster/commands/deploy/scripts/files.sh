# shellcheck shell=sh
# Prints the files in `paths` for --diff, one per line: the path and the base64-encoded content. If `connections` is
# set, also prints nginx.conf as it would be with the new worker limits. Changes nothing.
set -eu
. lb/scripts/parts/nginx.sh

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT

say() { echo "$*"; }

print_file() { echo "$1 $(base64 -w 0 "$2")"; }

for path in $paths; do
    [ ! -f "$path" ] || print_file "$path" "$path"
done
if [ -n "$connections" ] && [ -f "$nginx_conf" ]; then
    cp "$nginx_conf" "$work/nginx.conf"
    size_workers "$work/nginx.conf" "$connections" "$open_files"
    print_file sized "$work/nginx.conf"
fi
