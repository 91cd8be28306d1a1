# shellcheck shell=sh disable=SC2154,SC2086
# Deletes sessions, and prints the keys that existed. The keys are secret, so they are no arguments of a program.

# `client` is $redis_cli with its options. Neither these nor the keys contain spaces, so the shell can split them.
delete_key() { printf '%s' "$1" | $client -x del; }

# With Spring Session's indexed repository, the deletion of a session's `expires` key makes the app remove the
# session from its index. For that it has to read the session once more, so the session itself expires a little
# later.
forget_sessions() {
    for key in $keys; do
        case $(delete_key "${key%:*}:expires:${key##*:}") in
        1) ended=$(echo "expire $key $index_seconds" | $client) ;;
        *) ended=$(delete_key "$key") ;;
        esac
        [ "$ended" != 1 ] || echo "$key"
    done
}
