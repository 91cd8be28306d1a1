# shellcheck shell=sh
# Requests a load balancer's certificate from a CA, and enables certbot's renewal timer. A hook makes nginx load
# each new certificate. After a failure, nginx keeps its current certificate. The script first checks that all host
# names reach this host, because CAs refuse requests for hours after too many failed validations.
. engine/scripts/parts/common.sh
interval=1

give_up() { # give_up ERROR FILE: FILE has the details
    say "$1"
    say "$(cat "$2")"
    say "nginx keeps its current certificate. Fix the cause and run the same deploy again."
    exit 1
}

request_certificate() { # waits while certbot's timer or another app's deploy runs certbot
    limit=$(($(now) + busy_timeout))
    while ! certbot certonly "$@" >"$work/said" 2>&1; do
        if ! grep -q 'Another instance of Certbot' "$work/said" || [ "$(now)" -ge "$limit" ]; then
            return 1
        fi
        poll_sleep
    done
}

print_refusal() {
    grep -vE '^(Saving debug log|Ask for help|[- ]*$)' "$work/said" || true
    # Debian 12's certbot crashes while it handles an error from the CA, and then has that error only in its log.
    grep -q '^AttributeError' "$work/said" || return 0
    log=$(sed -n 's/^Saving debug log to //p' "$work/said")
    [ ! -f "$log" ] || sed -n "s/^acme\.messages\.Error: /The CA's reason: /p" "$log"
}

wait_for_other_runs "$state" "$busy_timeout"
place_decoded "$renewal_hook" 0755 "$renewal_hook_text"
place_decoded "$renewal_retry_file" 0644 "$renewal_retry_text"
systemctl daemon-reload
systemctl enable --quiet --now certbot.timer
[ -n "$asks" ] || exit 0

mkdir -p "$acme_challenges"
printf '%s' "$leads_here" | base64 -d >"$work/leads_here.py"
# shellcheck disable=SC2086
python3 "$work/leads_here.py" "$acme_challenges" $names >"$work/said" 2>&1 ||
    give_up "no certificate was requested, because of these names:" "$work/said"

set -- --non-interactive --agree-tos --server "$directory" --cert-name "$lineage" \
    --webroot --webroot-path "$acme_challenges" --key-type ecdsa --renew-with-new-domains
for name in $names; do set -- "$@" --domain "$name"; done
# If the CA has changed, force a renewal. Otherwise certbot would keep the previous CA's valid certificate.
[ -z "$moves" ] || set -- "$@" --force-renewal
if [ -n "$email" ]; then
    set -- "$@" --email "$email"
else
    set -- "$@" --register-unsafely-without-email
fi
request_certificate "$@" || {
    print_refusal >"$work/reason"
    give_up "$directory issued no certificate:" "$work/reason"
}
RENEWED_LINEAGE=$lineage_folder "$renewal_hook" >"$work/said" 2>&1 ||
    give_up "nginx could not load the new certificate:" "$work/said"
