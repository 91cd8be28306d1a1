# shellcheck shell=sh disable=SC2154,SC2086
# Deletes sessions, and prints the keys that existed. The keys contain secret session IDs, so redis-cli gets them on
# standard input, which process lists don't show.

# `client` is $redis_cli with its options. No option or key contains a space, so word splitting is safe.
delete_key() { printf '%s' "$1" | $client -x del; }

# Ends each session in `keys`. A session without a separate `expires` key is deleted at once.
#
# A session with an `expires` key comes from Spring Session's indexed repository, which indexes sessions by user name.
# The app needs such a session a little longer to clean up that index:
# 1. This function deletes the `expires` key, and gives the session a short TTL.
# 2. Redis notifies the app of the deleted key.
# 3. The app reads the user name from the session, and removes the session from the index.
# 4. The TTL runs out, and Redis deletes the session.
forget_sessions() {
    for key in $keys; do
        case $(delete_key "${key%:*}:expires:${key##*:}") in
        1) ended=$(echo "expire $key $index_seconds" | $client) ;;
        *) ended=$(delete_key "$key") ;;
        esac
        [ "$ended" != 1 ] || echo "$key"
    done
}
