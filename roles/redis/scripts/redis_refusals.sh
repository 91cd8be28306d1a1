# shellcheck shell=sh
# Prints the latest commands and logins that Redis denied (its ACL log), as JSON.
. redis/scripts/parts/redis_cli.sh
REDISCLI_AUTH=$(cat "$redis_admin_password_file")
export REDISCLI_AUTH
# shellcheck disable=SC2046
"$redis_cli" $(redis_options "$port") --json acl log "$most"
