# shellcheck shell=sh disable=SC2034,SC2154
# Asks a slot's Actuator. Its URLs are in the slot's environment, since the next revision may have others. The
# files of earlier kits lack them: then today's settings count.

url_of() { # url_of NAME DEFAULT: sets url, and its_port if Actuator has its own
    place=$(sed -n "s/^# $1: //p" "$slot_environment" 2>/dev/null || true)
    place=${place:-$2}
    host=${place%%:*} its_port=${place#*:}
    its_port=${its_port%%/*}
    path=${place#"$host:$its_port"}
    if [ -z "$host" ]; then
        its_port=
    elif [ "$slot_port" != "$(value_in "$slot_environment" SERVER_PORT)" ]; then
        its_port=$((its_port < 22768 ? its_port + 10000 : its_port - 10000))
    fi
    url=http://${host:-$url_address}:${its_port:-$slot_port}$path
}

# Pretends that the visitor uses TLS, so that an app that redirects http to https answers too.
ask_readiness() { # sets status (000: no answer), and answer: the status and a redirect's target
    url_of Readiness "$readiness"
    answer=$(curl --noproxy '*' -s -o /dev/null -w '%{http_code} %{redirect_url}' --max-time 2 \
        -H 'X-Forwarded-Proto: https' "$url" || true)
    status=${answer%% *}
}

# From loopback, so that the supervisor doesn't take it for a visitor. Without the first header, Spring Security
# would create a session to continue the request after a login.
status_from_loopback() { # status_from_loopback URL [METHOD]: prints 000 if there is no answer
    case "$1" in "http://["*) from=::1 ;; *) from=127.0.0.1 ;; esac
    curl --noproxy '*' -sg -X "${2:-GET}" -o /dev/null -w '%{http_code}' --max-time 4 --interface "$from" \
        -H 'X-Requested-With: XMLHttpRequest' -H 'X-Forwarded-Proto: https' "$1" || true
}
