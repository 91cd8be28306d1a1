# shellcheck shell=sh disable=SC2154
# Prints the facts about the certificate on disk and the certificate that nginx serves, but never a private key.

# Prints the certificate that nginx serves. It differs from the file on disk if nginx has not loaded a new certificate.
print_served_certificate() {
    # Python code fetches the certificate by connecting to nginx at 127.0.0.1. That code has to run on this host, so
    # print nothing if the host has no Python.
    if [ -n "$shown_at" ] && has_python; then call_agent queries.shown_certificate; fi
}

print_certificate() {
    if [ -n "$certificate" ] && [ -r "$certificate" ]; then
        pem='/^-----BEGIN CERT/,/^-----END CERT/p'
        echo "certificate $(sed -n "$pem" "$certificate" | base64 -w 0)"
    fi
    # The certificate and its key are separate files only if the operator maintains them on the host. (The kit installs
    # both in a single file.) For separate files, print one checksum over both. Also print the public key, so that the
    # kit can check that the key matches the certificate.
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

print_certificate
print_served_certificate
