"""Paths of the load balancers' certificates."""

from roles.engine.paths import AppPath, EnginePaths


class TlsPaths(EnginePaths):
    """nginx's certificate and session ticket key, and the app's files in certbot's folders."""

    # The folder for private keys, which only root can read.
    nginx_secrets = "/etc/nginx/session-cluster"
    ticket_key = "/etc/nginx/session-cluster/tickets.key"
    # A single file with the private key, the certificate and its chain.
    certificate_file = AppPath("/etc/nginx/session-cluster/{app}.pem")
    # The folder of the lock that prevents deploys of different apps from changing nginx at once.
    nginx_state = "/var/lib/session-cluster/nginx"

    # certbot's configuration folder, which may also hold the operator's other certificates.
    letsencrypt = "/etc/letsencrypt"
    acme_challenges = AppPath("/var/lib/session-cluster/{app}/acme")
    # certbot's name for the app's certificate.
    lineage = AppPath("session-cluster-{app}")
    lineage_folder = AppPath("/etc/letsencrypt/live/session-cluster-{app}")
    renewal_file = AppPath("/etc/letsencrypt/renewal/session-cluster-{app}.conf")
    renewal_hook = AppPath("/etc/letsencrypt/renewal-hooks/deploy/session-cluster-{app}")
    # A systemd drop-in for certbot.service that retries `renewal_hook` after a failure. The hook is
    # the script that makes nginx load a renewed certificate.
    renewal_retry_file = AppPath("/etc/systemd/system/certbot.service.d/session-cluster-{app}.conf")
