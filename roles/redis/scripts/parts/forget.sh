# shellcheck shell=sh disable=SC2154,SC2086
# Deletes sessions, and prints the keys that existed. The keys contain secret session IDs, so redis-cli gets them on
# standard input, which process lists don't show.

# `client` is $redis_cli with its options. No option or key contains a space, so word splitting is safe.
delete_key() { printf '%s' "$1" | $client -x del; }

# Spring Session's indexed repository has an additional `expires` key for each session. When that key is deleted, the
# app reads the session and removes it from the index by user name. The session must still exist at that moment, so it
# gets a short TTL. A session without an `expires` key is deleted at once.
forget_sessions() {
    for key in $keys; do
        case $(delete_key "${key%:*}:expires:${key##*:}") in
        1) ended=$(echo "expire $key $index_seconds" | $client) ;;
        *) ended=$(delete_key "$key") ;;
        esac
        [ "$ended" != 1 ] || echo "$key"
    done
}
