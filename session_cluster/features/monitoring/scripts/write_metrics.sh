# shellcheck shell=sh
# Made by the deploy. Writes this host's Prometheus metrics to a file for node_exporter's textfile collector. A systemd
# timer runs this script every minute. The metrics come from the same facts that `session-cluster status` collects.
#
# The deploy installs a copy of this script on the host. The words "Made by the deploy" mark that copy as a kit file.
facts=$(mktemp)
trap 'rm -f "$facts"' EXIT
{
. shared/run/scripts/facts.sh
} >"$facts" 2>/dev/null

decode_fact() { sed -n "s/^$1 //p" "$facts" | base64 -d; }

print_expiry() { # print_expiry ROLE <CERTIFICATE
    ends=$(openssl x509 -noout -enddate -dateopt iso_8601 2>/dev/null) &&
        echo "$1_expiry $(date -d "${ends#*=}" +%s)"
}

mkdir -p "${metrics_file%/*}"
{
    echo "now $(date +%s)"
    decode_fact shown_certificate | print_expiry lb || decode_fact certificate | print_expiry lb
    [ ! -e "$redis_tls_settings" ] || print_expiry redis <"$redis_certificate"
} >>"$facts"
call_agent queries.metrics 3<"$facts" >"$metrics_file.new" && mv "$metrics_file.new" "$metrics_file"
