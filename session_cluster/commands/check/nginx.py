"""Runs nginx on this machine with the files that a deploy would install."""

import os
from contextlib import AbstractContextManager
from datetime import UTC, datetime, timedelta
from pathlib import Path
from secrets import token_bytes

from cryptography import x509
from cryptography.hazmat.primitives import hashes
from cryptography.hazmat.primitives.asymmetric import ec
from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

from roles.agent.slots.reported import ReportedProperties
from roles.app.environment import configured_cookie_value
from roles.lb.backends import Backend
from roles.lb.cookies import CookieNames
from roles.lb.nginx_features import HostNginx
from roles.lb.site import ERROR_PAGES, SiteState, error_page, render_site
from roles.lb.upstream import ProxiedApp, render_upstream
from roles.site import app_upload_limit_mb
from session_cluster.commands.check.processes import LOOPBACK, serving
from session_cluster.shared.cluster.cluster import Cluster

# nginx resolves these relative paths against the folder that contains nginx.conf.
NGINX_CONF = """
pid nginx.pid;
error_log error.log;
events {}
http {
    server_names_hash_bucket_size 512;
    access_log off;
    client_body_temp_path client_body;
    proxy_temp_path proxy;
    fastcgi_temp_path fastcgi;
    uwsgi_temp_path uwsgi;
    scgi_temp_path scgi;
    include upstream.conf;
    include site.conf;
}
"""
# A minimal feature set, so that every nginx version accepts the rendered files.
ANY_NGINX = HostNginx(ipv6=False, has_http2_directive=False, connections=512, open_files=1024)
TICKET_KEY_BYTES = 80


def write_configuration(folder: Path, upstream: str, site: str) -> Path:
    """Write nginx's files to a folder; return the main file."""
    (folder / "upstream.conf").write_text(upstream)
    (folder / "site.conf").write_text(site.replace("/var/log/nginx/", ""))
    # If root starts nginx, keep the workers running as root. By default they would switch to an
    # unprivileged user, who can't read `folder`.
    user = "user root root;" if os.geteuid() == 0 else ""
    (folder / "nginx.conf").write_text(user + NGINX_CONF)
    return folder / "nginx.conf"


def running_nginx(configuration: Path) -> AbstractContextManager[None]:
    folder = configuration.parent
    arguments = ["-p", str(folder), "-c", str(configuration), "-g", "daemon off;"]
    # Wait for the PID file, which nginx writes after binding all ports. One open port doesn't show
    # that the other ports are ready.
    return serving("nginx", arguments, folder, (folder / "nginx.pid").exists)


def load_balancer(
    cluster: Cluster, folder: Path, reported: ReportedProperties
) -> AbstractContextManager[None]:
    settings, paths = cluster.settings, cluster.settings.paths
    ports = (settings.app_port, settings.second_port)
    backends = [
        Backend(f"{port:010}", f"{server.url_address}:{port}", settings.session_profile)
        for server, port in zip(cluster.app, ports, strict=False)
    ]
    app = ProxiedApp(
        reported.context_path or "", CookieNames(configured_cookie_value(settings, "name"))
    )
    # Always route by cookie, because ip_hash would send all local test visitors to the same server.
    upstream = render_upstream(settings.model_copy(update={"sticky_by": "cookie"}), backends, app)
    upload_limit_mb = app_upload_limit_mb(reported.upload_mb)
    state = SiteState(maintenance=False, actuators=(), upload_limit_mb=upload_limit_mb)
    site = (
        render_site(settings, (), ANY_NGINX, state)
        .replace("listen ", f"listen {LOOPBACK}:")
        .replace(f"{paths.nginx_secrets}/", "")
        .replace(paths.error_pages, "errors")
    )
    (folder / "errors").mkdir()
    for status in ERROR_PAGES:
        (folder / f"errors/{status}.html").write_text(error_page(status, {}), encoding="utf-8")
    (folder / Path(paths.ticket_key).name).write_bytes(token_bytes(TICKET_KEY_BYTES))
    (folder / Path(paths.certificate_file).name).write_bytes(_key_and_certificate())
    return running_nginx(write_configuration(folder, upstream, site))


def _key_and_certificate() -> bytes:
    key, now = ec.generate_private_key(ec.SECP256R1()), datetime.now(UTC)
    name = x509.Name.from_rfc4514_string("CN=check")
    builder = x509.CertificateBuilder(name, name, key.public_key(), 1, now, now + timedelta(days=1))
    certificate = builder.sign(key, hashes.SHA256()).public_bytes(Encoding.PEM)
    return key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()) + certificate
