"""nginx serves the site's certificate."""

import ssl
from datetime import UTC, datetime

from roles.engine.member import Member
from roles.x509.certificate import MIN_REMAINING_VALIDITY, covers, leaf, read_certificate
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.visits.clients import (
    trusting,
)
from session_cluster.verify.target import Target
from tests.verify.evidence import Evidence, check
from tests.verify.handshakes import connected, handshake_command


def test_the_certificate_is_for_the_sites_names_and_lasts(
    target: Target, cluster: Cluster, lb: Member, evidence: Evidence
) -> None:
    context = trusting(target.certificate(lb))
    # The names are checked below, and a site with nginx_site may have none.
    context.check_hostname = False
    with connected(target, lb, context) as connection:
        served = connection.getpeercert(binary_form=True) or b""
    check(
        lb.name,
        "nginx serves the installed certificate",
        expected=True,
        found=served == leaf(target.certificate(lb) or b"")
        or "another one: nginx was not reloaded after the certificate was replaced",
        command=handshake_command(target, lb),
    )
    certificate = read_certificate(ssl.DER_cert_to_PEM_cert(served).encode())
    assert certificate is not None
    names, now = cluster.settings.server_names, datetime.now(UTC)
    check(
        lb.name,
        "its certificate covers all names of the site",
        expected=[],
        found=[name for name in names if not covers(certificate.names, name)],
        command=handshake_command(target, lb),
    )
    check(
        lb.name,
        "its certificate does not expire soon",
        expected=True,
        found=not certificate.ends_soon(now, MIN_REMAINING_VALIDITY)
        or f"{certificate.days_left(now)} days",
        command=handshake_command(target, lb),
    )
    issuer = "self-signed" if certificate.is_self_signed else "issued by a CA"
    expiry = f"expires in {certificate.days_left(now)} days"
    covered = ", ".join(names or certificate.names) or "no name"
    evidence.saw(lb.name, f"its certificate covers {covered}; {issuer}, {expiry}")
