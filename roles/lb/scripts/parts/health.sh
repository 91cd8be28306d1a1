# shellcheck shell=sh disable=SC2016,SC2154
# Requests the site through this load balancer, and looks at what its visitors got.
. lb/scripts/parts/access_log.sh

request_site() {
    # shellcheck disable=SC2086
    status=$(curl --noproxy '*' -sg -o /dev/null -w '%{http_code}' --max-time 4 --insecure $by_proxy \
        --connect-to "::127.0.0.1:$visitor_port" -H 'X-Requested-With: XMLHttpRequest' \
        -H 'X-Request-ID: session-cluster-health' "$site_url$health_page" || true)
    case "$status" in
    503) grep -q '^# Maintenance: on' "$site_file" ;;
    000 | 5??) false ;;
    esac
}

# Looks at the last five minutes, but not at the time before the last cutover.
print_recent_errors() {
    perl -e "$parse_request"'
        use POSIX "strftime";
        my ($log, $loaded, $maintenance) = @ARGV;
        my ($since) = sort { $b <=> $a } time - 300, (stat $loaded)[9] // 0;
        $since = strftime("%Y-%m-%dT%H:%M:%S", localtime $since);
        my ($requests, @failed, %streak);
        open(my $file, "<", $log) or exit;
        seek($file, -256 * 1024, 2);
        while (<$file>) {
            my $r = parse_request($_) or next;
            next if substr($r->{time}, 0, 19) le $since || $r->{status} == 499;
            next if $maintenance && $r->{upstream} eq "-";
            $requests++;
            push @failed, $requests if $r->{status} >= 500;
            my $page = "$r->{method} $r->{group}";
            # Unreachable servers are not the fault of a page. Earlier kits logged the error page instead.
            next if $r->{status} >= 502 && ($r->{was_retried} || $r->{upstream} eq "-" || $page =~ m{ /_errors/});
            $streak{$page} = $r->{status} >= 500 ? $streak{$page} + 1 : 0;
        }
        # Errors are over once ten more would have been expected at their rate.
        my $expected = @failed ? ($requests - $failed[-1]) * @failed / ($failed[-1] - $failed[0] + 1) : 0;
        if (@failed >= 3 && @failed >= 0.03 * $requests && $expected < 10) {
            printf "symptom degraded lb errors %d %d\n", scalar @failed, $requests;
        }
        # An outage that has just begun is still a small share of five minutes.
        elsif (@failed >= 5 && $requests - $failed[-5] < 25 && $expected < 10) {
            printf "symptom degraded lb errors 5 %d\n", $requests - $failed[-5] + 1;
        }
        my ($worst) = sort { $streak{$b} <=> $streak{$a} } keys %streak;
        print "symptom degraded lb page $streak{$worst} $worst\n" if $streak{$worst} >= 5;
    ' "$access_log" "$state/lb" "$(grep '^# Maintenance: on' "$site_file")"
}

print_lb_health() {
    if ! systemctl is-active --quiet nginx || [ ! -e "$site_link" ]; then
        echo "symptom down lb not_serving"
        return
    fi
    # Hosts of earlier kits may lack curl.
    ! command -v curl >/dev/null || request_site || request_site || echo "symptom down lb request $status"
    print_recent_errors
}
