# shellcheck shell=sh
# Deletes the sessions of the kit's test visitors; prints the keys that existed.
. engine/scripts/parts/common.sh
wait_for_other_runs "$redis_state" "$busy_timeout"
REDISCLI_AUTH=$redis_password
export REDISCLI_AUTH
[ -z "$leading" ] || client="$client -h $(sh -c "$leading")"
# `client` is $redis_cli with its options. Neither these nor the keys contain spaces, so the shell can split them.
# With Spring Session's indexed repository, the deletion of a session's `expires` key makes the app remove the
# session from its index. For that it has to read the session once more, so the session itself expires a little
# later.
for key in $keys; do
    expires=$(printf '%s' "$key" | sed 's/\(.*\):sessions:/\1:sessions:expires:/')
    # shellcheck disable=SC2086
    case $($client del "$expires") in
    1) ended=$($client expire "$key" "$index_seconds") ;;
    *) ended=$($client del "$key") ;;
    esac
    [ "$ended" != 1 ] || echo "$key"
done
