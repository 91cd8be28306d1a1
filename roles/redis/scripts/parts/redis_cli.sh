# shellcheck shell=sh disable=SC2154
# Local access to Redis. Uses TLS if it is enabled, since there may be no other port. Traffic that never
# leaves the host needs no certificate check. --cacert is there because the client would otherwise load
# all of the host's CAs, which takes longer than everything else.

of_redis_tls() { # of_redis_tls DIRECTIVE: its value in the TLS files, which override other settings
    [ ! -e "$redis_tls" ] || sed -n "s/^$1 //p" "$redis_tls"/*.conf 2>/dev/null || true
}

redis_options() { # redis_options PORT: prints the client's options; PORT is used if TLS is off
    tls_way=$(of_redis_tls tls-port)
    if [ -n "$tls_way" ]; then
        echo "--tls --insecure --cacert $(of_redis_tls tls-cert-file) -p $tls_way"
    else
        echo "-p $1"
    fi
}

# Sends a command to this host's Redis as its administrator.

ask_redis() {
    # shellcheck disable=SC2046
    REDISCLI_AUTH=$(cat "$redis_admin_password_file") \
        "$redis_cli" $(redis_options "$port") "$@" 2>/dev/null | tr -d '\r'
}

redis_says() { ask_redis info "$1" | sed -n "s/^$2://p"; } # redis_says SECTION FIELD
