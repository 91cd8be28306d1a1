# shellcheck shell=sh disable=SC2154
# The certificate that nginx serves and the one that it should serve. Private keys are never printed.

# The certificate that visitors get: an older one if nginx could not load the new one.
print_shown() {
    # The query opens a socket itself, so the control machine can't answer it for a host without Python.
    if [ -n "$shown_at" ] && has_python; then call_agent queries.shown_certificate; fi
}

print_certificate() {
    if [ -n "$certificate" ] && [ -r "$certificate" ]; then
        pem='/^-----BEGIN CERT/,/^-----END CERT/p'
        echo "certificate $(sed -n "$pem" "$certificate" | base64 -w 0)"
    fi
    # Separate files are the operator's: their checksum, and the public key to compare with the certificate.
    if [ "$certificate" != "$certificate_key" ] && [ -r "$certificate" ]; then
        print_sum certificate_sum "$certificate" "$certificate_key"
        echo "certificate_key $(openssl pkey -in "$certificate_key" -pubout 2>/dev/null | base64 -w 0)"
    fi
    if [ -e "$renewal_file" ]; then
        sed -n 's/^server *= */acme_directory /p' "$renewal_file"
        [ ! -x "$renewal_hook" ] || print_sum acme_hook "$renewal_hook" "$renewal_retry_file"
        ! systemctl is-active --quiet certbot.timer || echo "acme_renews yes"
    fi
    if [ -r "$ticket_key" ]; then
        print_sum tickets "$ticket_key"
        echo "tickets_age $(($(date +%s) - $(stat -c %Y "$ticket_key")))"
    fi
}
