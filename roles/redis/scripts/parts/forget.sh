# shellcheck shell=sh disable=SC2154,SC2086
# Deletes sessions, and prints the keys that existed. The keys contain secret session IDs, so redis-cli gets them on
# standard input, which process lists don't show.

# `client` is $redis_cli with its options. No option or key contains a space, so word splitting is safe.
delete_key() { printf '%s' "$1" | $client -x del; }

# Deletes each session in `keys`.
#
# Spring Session's indexed repository needs special handling. It keeps an index of sessions by user name, and an extra
# `expires` key for each session. When the `expires` key is deleted, Redis notifies the app. The app then reads the
# session to find the index entry to remove, so the session must still exist. If a session had an `expires` key, this
# function therefore sets a short TTL instead of deleting the session at once.
forget_sessions() {
    for key in $keys; do
        case $(delete_key "${key%:*}:expires:${key##*:}") in
        1) ended=$(echo "expire $key $index_seconds" | $client) ;;
        *) ended=$(delete_key "$key") ;;
        esac
        [ "$ended" != 1 ] || echo "$key"
    done
}
