# shellcheck shell=sh
# Runs `nginx -t` on a copy of the configuration with the new files, and prints any error. Changes nothing.
. engine/scripts/parts/common.sh
. lb/scripts/parts/nginx.sh

real=${nginx_conf%/*}
copy=$work/nginx
to_copy() { printf '%s\n' "$1" | sed "s|$real/|$copy/|"; }

# Dereference links, so that writing to the copy can't change the real files. Dangling links are skipped.
cp -rL "$real" "$copy" 2>/dev/null || true
! drops_debians_site || rm "$(to_copy "$default_site_link")"
for path in $removed_files; do rm -f "$(to_copy "$path")"; done
printf '%s' "$rewritten_lines" | while read -r path text; do place_decoded "$(to_copy "$path")" 0600 "$text"; done
file_lines=$(to_copy "$file_lines")"
"
site_file=$(to_copy "$site_file") site_link=$(to_copy "$site_link")
own_site_file=$(to_copy "$own_site_file") own_site_link=$(to_copy "$own_site_link")
nginx_names_file=$(to_copy "$nginx_names_file") nginx_conf=$(to_copy "$nginx_conf")
install_site
grep -rlIZF "$real/" "$copy" | xargs -0r sed -i "s|$real/|$copy/|g"
if ! report=$(nginx -tq -c "$nginx_conf" 2>&1); then
    printf '%s\n' "$report" | sed "/test failed$/d; /\[warn\]/d; s|$copy/|$real/|g"
    exit 1
fi
