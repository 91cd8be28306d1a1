"""A TLS session resumes at every load balancer with the same certificate.

nginx ties TLS 1.3 sessions to the certificate. With "self_signed" and "acme", each load balancer
has its own.
"""

import ssl

import pytest

from roles.engine.member import Member
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.visits.clients import trusting
from session_cluster.verify.target import Target
from tests.verify.evidence import check
from tests.verify.handshakes import connected, handshake_command


@pytest.mark.parametrize("version", [ssl.TLSVersion.TLSv1_2, ssl.TLSVersion.TLSv1_3])
def test_a_tls_session_goes_on_at_every_load_balancer(
    target: Target, cluster: Cluster, lb: Member, version: ssl.TLSVersion
) -> None:
    certificate = target.certificate(lb)
    context = trusting(certificate)
    context.minimum_version = context.maximum_version = version
    first = next(each for each in cluster.lb if target.certificate(each) == certificate)
    with connected(target, first, context) as connection:
        session = _session(connection, str(cluster.settings.site_host))
    with connected(target, lb, context, session) as connection:
        reused = bool(connection.session_reused)
    commands = handshake_command(target, first), handshake_command(target, lb)
    check(
        lb.name,
        f"a {version.name} session from {first.name} resumes",
        expected=True,
        found=reused,
        command=f"{commands[0]} -sess_out s; {commands[1]} -sess_in s",
    )


def _session(connection: ssl.SSLSocket, host: str) -> ssl.SSLSession | None:
    """Return a connection's session, which TLS 1.3 only sends after the handshake."""
    connection.sendall(f"HEAD / HTTP/1.0\r\nHost: {host}\r\n\r\n".encode())
    while connection.recv(4096):
        pass
    return connection.session
