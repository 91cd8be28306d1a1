# shellcheck shell=sh disable=SC2154,SC2086
# Deletes sessions, and prints the keys that existed. The keys contain secret session IDs, so redis-cli gets them on
# standard input, which process lists don't show.

# `client` is $redis_cli with its options. No option or key contains a space, so word splitting is safe.
delete_key() { printf '%s' "$1" | $client -x del; }

# Ends each session in `keys`, either by deleting it or by giving it a short TTL.
#
# The TTL is for Spring Session's indexed repository, which needs time to update its index of sessions by user name:
# 1. This function deletes the session's `expires` key. Only the indexed repository creates such keys.
# 2. Redis notifies the app of the deletion.
# 3. The app reads the user name from the session, and removes the index entry. So the session must still exist.
forget_sessions() {
    for key in $keys; do
        case $(delete_key "${key%:*}:expires:${key##*:}") in
        1) ended=$(echo "expire $key $index_seconds" | $client) ;;
        *) ended=$(delete_key "$key") ;;
        esac
        [ "$ended" != 1 ] || echo "$key"
    done
}
