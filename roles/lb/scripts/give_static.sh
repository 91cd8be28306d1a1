# shellcheck shell=sh
# Writes one version of the site's static files to standard output as a tar.gz archive. The kit copies the archive to
# another load balancer that lacks this version.
tar -cz -C "$static_releases/$version" .
