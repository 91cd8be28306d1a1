# shellcheck shell=sh disable=SC2154
# Prepares redis-cli to log in to an external Redis with the credentials of a slot (one of the two JVM instances of this
# app server). Exports the password, and appends --user to the redis-cli command in `client`.
log_in_as_slot() {
    REDISCLI_AUTH=$(sh -c "$print_password")
    [ -z "$REDISCLI_AUTH" ] || export REDISCLI_AUTH
    user=$(sh -c "$print_user")
    client="$client${user:+ --user $user}"
}
