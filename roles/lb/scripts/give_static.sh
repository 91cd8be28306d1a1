# shellcheck shell=sh
# Prints a version of the static files as an archive, for a load balancer that lacks it.
tar -cz -C "$static_releases/$version" .
