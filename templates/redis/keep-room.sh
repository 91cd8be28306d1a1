#!/bin/sh
# Made by the deploy. Deletes cache entries before Redis runs out of memory. Without this script, a full Redis would
# evict sessions and keep the cache. The volatile-ttl policy evicts only keys with a TTL, and most cache entries have no
# TTL.
#
# Five times a second, this script:
# 1. Runs keep-room.lua in Redis, to delete cache entries if memory is short.
# 2. Sets the maxmemory-policy that keep-room.lua returns. On a primary with caches, the policy is normally noeviction,
#    which protects the sessions. It becomes volatile-ttl if memory is short and no more cache entries are found,
#    unless an app has other data, such as locks. keep-room.lua then evicts the sessions itself.
#
# Usage: keep-room.sh TLS_FOLDER [end]
# With `end`, this script only restores the configured maxmemory-policy. systemd passes `end` when the service stops.
set -u
redis_cli="{{ redis_cli }}"
export REDISCLI_AUTH

setting() { # setting DIRECTIVE: prints the last value that the configuration files give DIRECTIVE
    cat "{{ redis_settings }}" "$tls"/*.conf 2>/dev/null | sed -n "s/^$1 //p" | tail -n 1
}

connection_options() {
    case $(setting tls-port) in
    "" | 0) echo "-p $(setting port)" ;;
    *) echo "--tls --insecure --cacert $(setting tls-cert-file) -p $(setting tls-port)" ;;
    esac
}

# Prints the key prefixes of the apps' caches, taken from the ACL file. A prefix counts as a cache prefix if it ends in
# "::" like Spring's default cache prefixes, or contains "cache" but not "lock". The first prefix of each ACL user never
# counts, because it is the app's session namespace. A rollback uses the same rule (roles/redis/settings.py).
# The namespaces are printed with "@" in front, and all other prefixes with "!". A lone "!" stands for every key.
cache_prefixes() {
    awk '$2 != "default" {
        position = 0
        for (i = 1; i <= NF; i++) if ($i ~ /^~.*\*$/) {
            prefix = substr($i, 2, length($i) - 2)
            name = tolower(prefix)
            is_cache = name ~ /::$/ || (name ~ /cache/ && name !~ /lock/)
            print (++position == 1 ? "@" : is_cache ? "" : "!") prefix
        }
    }' "{{ redis_users }}"
}

tls=$1
REDISCLI_AUTH=$(cat "{{ redis_admin_password_file }}")
if [ "${2:-}" = end ]; then
    # shellcheck disable=SC2046
    exec "$redis_cli" $(connection_options) config set maxmemory-policy "$(setting maxmemory-policy)"
fi
while :; do
    # Restart redis-cli every 5 s, so that a changed password and the cache prefixes of new apps take effect.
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
