# shellcheck shell=sh
# Prints the Redis CA's certificate and private key, so that the kit can copy them to the other Redis hosts. The kit
# keeps the output in memory only and never logs it.
cat "$redis_ca"
