# shellcheck shell=sh
# Prints the files in `paths` for `deploy --diff`, and changes nothing. Each output line has a file's path and its
# base64-encoded content.
#
# `connections` and `open_files` are the new limits for each nginx worker. If `connections` is set, the script also
# prints a copy of nginx.conf with these limits, under the name "sized".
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
