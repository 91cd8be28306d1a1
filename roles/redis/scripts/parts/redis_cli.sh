# shellcheck shell=sh disable=SC2154
# Functions that run redis-cli against this host's Redis. They use TLS if it is enabled, because the plain port may be
# closed. The certificate isn't verified, since the traffic never leaves the host. --cacert is passed anyway: without
# it, redis-cli would spend most of its time loading all of the system's CA certificates.

# Prints the value of a directive in Redis's TLS configuration files. These files override Redis's other settings.
redis_tls_value() { # redis_tls_value DIRECTIVE
    [ ! -e "$redis_tls" ] || sed -n "s/^$1 //p" "$redis_tls"/*.conf 2>/dev/null || true
}

redis_options() { # redis_options PORT: prints the client's options; PORT is used if TLS is off
    tls_way=$(redis_tls_value tls-port)
    if [ -n "$tls_way" ]; then
        echo "--tls --insecure --cacert $(redis_tls_value tls-cert-file) -p $tls_way"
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

redis_info_field() { ask_redis info "$1" | sed -n "s/^$2://p"; } # redis_info_field SECTION FIELD
