# shellcheck shell=sh
# Prints the certificate and private key of the CA of this host's Redis, so that the kit can copy them to the other
# Redis hosts. The kit keeps the output in memory only and never logs it.
cat "$redis_ca"
