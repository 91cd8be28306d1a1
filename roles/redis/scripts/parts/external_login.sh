# shellcheck shell=sh disable=SC2154
# Logs in to an external Redis with the credentials of a slot (one of the two JVM instances of this app server). Exports
# the password, and appends the user to `client`, which is $redis_cli with its options.
log_in_as_slot() {
    REDISCLI_AUTH=$(sh -c "$print_password")
    [ -z "$REDISCLI_AUTH" ] || export REDISCLI_AUTH
    user=$(sh -c "$print_user")
    client="$client${user:+ --user $user}"
}
