# shellcheck shell=sh disable=SC2154
# Prints the facts about a load balancer's nginx, which roles/lb/facts.py parses.

# Tests whether the kit took over a hand-made site (an adoption), and the user then undid the takeover. The kit's nginx
# files still exist in that case, but nginx sends no visitors to the backends in those files.
is_adoption_undone() {
    [ -e "$adopted" ] && [ ! -e "$adopted/state" ] && [ -e "$own_site_file" ] && [ ! -e "$own_site_link" ]
}

print_nginx() {
    if [ -e "$nginx_conf" ]; then
        version=$(nginx -v 2>&1)
        version=${version##*nginx version: nginx/}
        echo "nginx_version ${version%%[!0-9.]*}"
        connections=$(directive_value worker_connections "$nginx_conf")
        open_files=$(directive_value worker_rlimit_nofile "$nginx_conf")
        echo "worker_connections $connections"
        echo "worker_rlimit_nofile $open_files"
        ! is_debians_site "$default_site_link" || echo "debians_site yes"
        # If nginx's configuration is broken, `nginx -T` prints no files. The error is ignored for now, because lb.sh
        # reports it when the deploy tests the configuration.
        nginx_reads=$(timeout 10 nginx -T 2>/dev/null || true)
        echo "nginx_files $(printf '%s\n' "$nginx_reads" |
            awk '/^# configuration file /{ shown = !/mime\.types:$/ } shown' | base64 -w 0)"
    fi
    [ -z "$own_includes" ] || ask_agent queries.nginx_includes
    if [ -e "$upstream_file" ] && ! is_adoption_undone; then
        loaded=$({
            # shellcheck disable=SC2086
            cat $lb_files 2>/dev/null
            echo "${connections:-} ${open_files:-}"
        } | sha256sum)
        echo "lb_installed ${loaded%% *}"
        sed -n 's/^# Backend: .* adopted .*/has_adopted_backends yes/p; s/^# Backend: /backend /p' "$upstream_file"
        sed -n 's/^# Cookie of: /cookie_of_profile /p; s/^# Old upstream: /old_upstream /p' "$upstream_file"
        [ ! -e "$hold_unit_file" ] || systemctl is-active --quiet "${hold_unit_file##*/}" || echo "lacks_hold yes"
        # Print the upstream servers and the load balancing method. The method comes from the "Balancing" comment. A
        # file from a previous kit version may lack that comment, and the method is then inferred from the directives.
        awk 'sub(/^# Balancing: /, "") { named = $0 }
            /^map [$]cookie_/ { by_cookie = 1 }
            $1 == "upstream" { blocks++ }
            blocks == 1 && /ip_hash;/ { by_address = 1 }
            blocks == 1 && $1 == "server" { print "upstream", $2, $NF == "down;" ? "down" : "up" }
            END {
                print "balancing", named ? named : by_address ? "ip_hash" : by_cookie ? "cookie" : "round_robin"
            }' \
            "$upstream_file"
        ! grep -q '^# Maintenance: on' "$site_file" 2>/dev/null || echo "maintenance yes"
        ! grep -qs 'return 308 https://' "$site_file" || echo "redirects_to_tls yes"
        echo "nginx $(systemctl is-active nginx)"
        case "${nginx_reads:-}" in
        "" | *"# configuration file $site_link:"*) ! is_site_enabled || echo "site_enabled yes" ;;
        esac
        print_line lb_loaded "$state/lb"
        edited_by_hand | sed 's/^/edited_by_hand /'
    fi
    if grep -qs '^# Made by the deploy' "$needrestart_hook"; then
        print_sum needrestart_hook "$needrestart_hook"
    elif [ -e "$needrestart_hook" ]; then
        echo "has_foreign_needrestart_hook yes"
    fi
    [ ! -e "$own_site_file" ] || print_sum own_site_sum "$own_site_file"
    if [ -e "$static_releases" ]; then
        sed -n 's/^# Static files: /static /p' "$site_file" 2>/dev/null
        find "$static_releases" -mindepth 1 -maxdepth 1 -type d ! -name '.*' -printf 'static_versions %f\n'
    fi
}

print_lb_health() {
    ask_agent queries.lb_health
    ask_agent queries.recent_errors
}
