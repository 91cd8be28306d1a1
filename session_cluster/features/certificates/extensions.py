"""Gives nginx its certificate and ticket key, and warns of an incomplete chain."""

from collections.abc import Iterator
from hashlib import sha256
from typing import cast

from roles.engine.member import Member
from roles.lb.steps import TlsFiles
from roles.x509.pem import missing_issuer
from session_cluster.features.certificates.steps import CertificateRun
from session_cluster.features.certificates.supplied import supplied_certificate
from session_cluster.features.certificates.tickets import new_ticket_key, ticket_sum
from session_cluster.rollout.extensions import Extensions
from session_cluster.shared.output.plan import ToDo
from session_cluster.shared.run.run import Run


def tls_files(run: Run, member: Member) -> TlsFiles:
    settings, own, lbs = run.settings, cast(CertificateRun, run), run.cluster.lb
    kit_file, supplied = settings.paths.certificate_file, supplied_certificate(settings)
    uses_kit_file = settings.uses_tls and set(settings.certificate_files(kit_file)) == {kit_file}
    # None keeps a file, such as a self-signed certificate that the host has made.
    files = {
        kit_file: supplied if uses_kit_file else b"",
        settings.paths.ticket_key: new_ticket_key(own, lbs),
    }
    certificate_sum = sha256(supplied).hexdigest() if supplied else ""
    if settings.has_certificate_on_hosts:
        certificate_sum = own.facts(member).certificate_sum or ""
    secrets = {path: secret for path, secret in files.items() if secret is not None}
    return TlsFiles(secrets, certificate_sum, ticket_sum(own, lbs))


def chain_warnings(run: Run) -> Iterator[str]:
    if issuer := missing_issuer(supplied_certificate(run.settings) or b""):
        yield ToDo(
            f"tls_certificate {run.settings.tls_certificate!r} lacks the certificate of {issuer}, "
            "which browsers don't know: append it, as in fullchain.pem, unless your visitors trust "
            "it."
        )


EXTENSIONS = Extensions(warnings=chain_warnings, tls_files=tls_files)
