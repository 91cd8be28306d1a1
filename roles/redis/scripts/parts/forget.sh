# shellcheck shell=sh disable=SC2154,SC2086
# Deletes sessions, and prints the keys that existed. The keys contain secret session IDs, so redis-cli gets them on
# standard input, which process lists don't show.

# `client` is $redis_cli with its options. No option or key contains a space, so word splitting is safe.
delete_key() { printf '%s' "$1" | $client -x del; }

# Deletes each session in `keys`. An ordinary session is deleted at once.
#
# A session of Spring Session's indexed repository gets a short TTL instead. Such a session has an additional `expires`
# key, which this function deletes first. Redis notifies the app of that deletion. The app then reads the session, in
# order to remove it from the index of sessions by user name. If the session were already gone, the index entry would
# remain.
forget_sessions() {
    for key in $keys; do
        case $(delete_key "${key%:*}:expires:${key##*:}") in
        1) ended=$(echo "expire $key $index_seconds" | $client) ;;
        *) ended=$(delete_key "$key") ;;
        esac
        [ "$ended" != 1 ] || echo "$key"
    done
}
