# shellcheck shell=sh disable=SC2154
# Requests the site through this load balancer, and looks at what its visitors got.

request_site() {
    # shellcheck disable=SC2086
    status=$(curl --noproxy '*' -sg -o /dev/null -w '%{http_code}' --max-time 4 --insecure $by_proxy \
        --connect-to "::127.0.0.1:$visitor_port" -H 'X-Requested-With: XMLHttpRequest' \
        -H 'X-Request-ID: session-cluster-health' -H 'Session-Cluster-Test: probe' "$site_url$health_page" || true)
    case "$status" in
    503) grep -q '^# Maintenance: on' "$site_file" ;;
    000 | 5??) false ;;
    esac
}

print_lb_health() {
    if ! systemctl is-active --quiet nginx || [ ! -e "$site_link" ]; then
        echo "symptom down lb not_serving$([ ! -e "$site_link" ] || nginx -t 2>/dev/null || echo _rejected)"
        return
    fi
    # Hosts of earlier kits may lack curl.
    if command -v curl >/dev/null && ! request_site && ! request_site; then
        echo "symptom down lb request $status"
    elif [ -e "$state/start-pages" ]; then
        ask_agent queries.start_page_health
    fi
    ask_agent queries.recent_errors
}
