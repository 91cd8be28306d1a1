# shellcheck shell=sh disable=SC2154
# Removes an app from a load balancer. nginx itself and its other sites stay.

has_lb() {
    [ -e "$site_file" ] || [ -L "$site_link" ] || [ -e "$upstream_file" ] ||
        [ -e "$certificate_file" ] || [ -e "$renewal_file" ]
}

# The kit installs catch-all server blocks (default_server) that reject unknown host names, in one file per port.
# This function prints the path of each such file whose port no other site uses.
unused_defaults() {
    for file in $nginx_default_files; do
        [ -e "$file" ] || continue
        port=${file##*-}
        listens="^[[:space:]]*listen[[:space:]]+([^;[:space:]]*:)?${port%.conf}[;[:space:]]"
        others=$(find "${file%/*}" "${site_link%/*}" ! -type d ! -path "$file" ! -path "$site_link" ! -path "$own_site_link")
        # shellcheck disable=SC2086
        grep -qsE "$listens" $others || echo "$file"
    done
}


print_lb() {
    if systemctl is-active --quiet nginx && [ -e "$site_link" ] &&
        [ -n "$(find "$access_log" -size +0 -mmin -1 2>/dev/null)" ]; then
        say "serves nginx's site $app_name: it has answered requests within the last minute"
    fi
    say "delete nginx's site $app_name"
    # Print the nginx configuration for the kit to analyse. Removing the app deletes the operator's nginx file (the
    # setting nginx_site), so the kit must first check whether that file also defines other sites. Print the operator's
    # file separately too, because `nginx -T` prints nothing if the configuration is broken.
    [ ! -e "$own_site_link" ] || say "nginx_files $({
        nginx -T 2>/dev/null || true
        echo "# configuration file $own_site_link:"
        cat "$own_site_link"
    } | base64 -w 0)"
}

remove_lb() {
    lock_nginx "$busy_timeout"
    # shellcheck disable=SC2046
    set -- "$site_link" "$site_file" "$own_site_link" "$own_site_file" "$upstream_file" $(unused_defaults)
    keep "$@" "$nginx_shutdown_file" "$nginx_names_file"
    if [ -n "$other_sites_text" ]; then
        [ ! -e "$other_sites_file" ] || { say "$other_sites_file exists: rename it, and run this again" && exit 1; }
        keep "$other_sites_file"
        place_decoded "$other_sites_file" 0600 "$other_sites_text"
        say "left $other_sites_file"
    fi
    rm -f "$@"
    limit_shutdown "$nginx_shutdown_file" "$nginx_conf" "${site_link%/*}"
    size_server_name_buckets "$nginx_names_file" "$nginx_conf" "${site_link%/*}"
    if ! report=$(nginx -t 2>&1); then
        put_back
        say "nginx rejects its configuration without the site $app_name, so the site stays: $report"
        exit 1
    fi
    rm -f "$state/lb" "$state/site" "$state/start-pages"
    for step in $after_site_removal; do "$step"; done
    ! systemctl is-active --quiet nginx || systemctl reload nginx
    rm -f "$certificate_file" "$certificate_file.loaded"
    grep -qRsF "$ticket_key" "${site_link%/*}" "${upstream_file%/*}" || rm -f "$ticket_key"
    rmdir "${ticket_key%/*}" 2>/dev/null || true
    grep -qs '^# Made by the deploy' "${site_link%/*}"/* || rm -f "$nginx_unit_options"
    rm -f "$socket_unit_options"
    systemctl daemon-reload
    systemctl disable --quiet --now "${hold_unit_file##*/}" 2>/dev/null || true
    systemctl disable --quiet --now "${log_limit_timer##*/}" 2>/dev/null || true
    rm -f "$log_limit_file" "$log_limit_service" "$log_limit_timer"
    rm -rf "$error_pages" "$static_releases" "$hold_unit_file" "$hold_script" "$earlier_hold_script"
    rm -rf "$outdated_routings" "$announced_file"
    rmdir "$(dirname "$error_pages")" 2>/dev/null || true
    for step in $after_lb_removal; do "$step"; done
}
