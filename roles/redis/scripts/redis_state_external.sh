# shellcheck shell=sh
# Prints the state of an external Redis. Runs on an app server, with the credentials of one of its JVMs.
. redis/scripts/parts/external_login.sh
. redis/scripts/parts/state.sh
log_in_as_slot 2>/dev/null
print_redis_state || true
