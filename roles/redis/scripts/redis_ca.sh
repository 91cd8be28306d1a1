# shellcheck shell=sh
# Prints the CA of this host's Redis with its key, which the other Redis hosts use
# too. The kit keeps it in memory only and never logs it.
cat "$redis_ca"
