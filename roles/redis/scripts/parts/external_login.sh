# shellcheck shell=sh disable=SC2154
# Adds the login of a slot on this app server to `client`, which is $redis_cli with its options.
log_in_as_slot() {
    REDISCLI_AUTH=$(sh -c "$print_password")
    [ -z "$REDISCLI_AUTH" ] || export REDISCLI_AUTH
    user=$(sh -c "$print_user")
    client="$client${user:+ --user $user}"
}
