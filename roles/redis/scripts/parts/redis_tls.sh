# shellcheck shell=sh disable=SC2154
# Functions that report and remove the TLS configuration of a host's Redis.

print_redis_tls() {
    [ -e "$redis_tls" ] || return 0
    # shellcheck disable=SC2086
    sum=$(cat $redis_tls_files 2>/dev/null | sha256sum)
    # The file in apps/ names the protocols that the app needs: "tls", or "both" for TLS and plain TCP.
    echo "redis_tls ${sum%% *} $(cat "$redis_tls/apps/$app_name" 2>/dev/null)"
    # The last entry of redis_tls_files is the renewal timer. It exists only if the host creates its own certificate.
    [ ! -e "${redis_tls_files##* }" ] || echo "redis_tls_renews yes"
    echo "redis_tls_listens $(redis_tls_value tls-port)"
    pem='/^-----BEGIN CERT/,/^-----END CERT/p'
    echo "redis_certificate $(sed -n "$pem" "$(redis_tls_value tls-cert-file)" 2>/dev/null | base64 -w 0)"
}

# Deletes Redis's TLS settings, renewal timer, certificates and private keys.
end_redis_tls() {
    [ -e "$redis_tls" ] || return 0
    systemctl disable --quiet --now "$redis_renewal.timer" 2>/dev/null || true
    # shellcheck disable=SC2086
    rm -f $redis_tls_files
    rm -rf "$redis_tls"
    systemctl daemon-reload
}
