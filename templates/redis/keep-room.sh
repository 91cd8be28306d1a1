#!/bin/sh
# Made by the deploy. Deletes cache entries before Redis runs out of memory, checking five times a second.
# Usage: keep-room.sh TLS_FOLDER [end]
# Most cache entries have no TTL, so Redis's volatile-ttl policy would evict sessions and keep the cache. With the
# argument `end`, the script only restores the configured maxmemory-policy.
set -u
redis_cli="{{ redis_cli }}"
export REDISCLI_AUTH

setting() { # setting DIRECTIVE: prints its configured value; the last one counts
    cat "{{ redis_settings }}" "$tls"/*.conf 2>/dev/null | sed -n "s/^$1 //p" | tail -n 1
}

connection_options() {
    case $(setting tls-port) in
    "" | 0) echo "-p $(setting port)" ;;
    *) echo "--tls --insecure --cacert $(setting tls-cert-file) -p $(setting tls-port)" ;;
    esac
}

# Prints the key prefixes in the ACL file that belong to caches: those that end in "::", as Spring's default cache
# prefixes do, and those that contain "cache". Each user's first prefix is skipped: it is the namespace of the app's
# sessions, which may contain "cache" too.
cache_prefixes() {
    sed 's/ ~[^ ]*//' "{{ redis_users }}" | tr ' ' '\n' | sed -n 's/^~\(.*\)\*$/\1/p' | sort -u | grep -i '::$\|cache'
}

tls=$1
REDISCLI_AUTH=$(cat "{{ redis_admin_password_file }}")
if [ "${2:-}" = end ]; then
    # shellcheck disable=SC2046
    exec "$redis_cli" $(connection_options) config set maxmemory-policy "$(setting maxmemory-policy)"
fi
while :; do
    # redis-cli is restarted every 5 s, to notice new apps and a new password.
    REDISCLI_AUTH=$(cat "{{ redis_admin_password_file }}")
    # shellcheck disable=SC2046
    timeout --foreground 5 "$redis_cli" $(connection_options) -r -1 -i 0.2 \
        eval "$(cat "{{ redis_room_command }}")" 0 $(cache_prefixes) |
        while read -r policy; do
            case $policy in
            noeviction | volatile-ttl) "$redis_cli" $(connection_options) config set maxmemory-policy "$policy" ;;
            esac
        done
    sleep 0.2
done
