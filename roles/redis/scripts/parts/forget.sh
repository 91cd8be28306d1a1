# shellcheck shell=sh disable=SC2154,SC2086
# Deletes sessions, and prints the keys that existed. The keys contain secret session IDs, so redis-cli gets them on
# standard input, which process lists don't show.

# `client` is $redis_cli with its options. No option or key contains a space, so word splitting is safe.
delete_key() { printf '%s' "$1" | $client -x del; }

# With Spring Session's indexed repository, deleting a session's `expires` key makes the app remove the session from the
# index of sessions by user name. The app must read the session to do that, so the session gets a short TTL instead of
# being deleted.
forget_sessions() {
    for key in $keys; do
        case $(delete_key "${key%:*}:expires:${key##*:}") in
        1) ended=$(echo "expire $key $index_seconds" | $client) ;;
        *) ended=$(delete_key "$key") ;;
        esac
        [ "$ended" != 1 ] || echo "$key"
    done
}
