"""What the certificates add to the cluster's model."""

from collections.abc import Iterator
from datetime import UTC, datetime
from typing import TYPE_CHECKING, cast

from roles.agent.health.judging import is_other_certificate
from roles.engine.agent import PYTHON_PACKAGE
from roles.engine.member import Member
from roles.lb.old_files import adopted_files
from session_cluster.features.certificates.facts import CertificateFacts
from session_cluster.features.certificates.plan import certificate_on_host_error
from session_cluster.features.certificates.settings import CertificateSettings
from session_cluster.features.certificates.supplied import check_certificate
from session_cluster.shared.cluster.features import Declarations

if TYPE_CHECKING:
    from session_cluster.shared.cluster.cluster import Cluster
    from session_cluster.shared.cluster.facts import HostFacts

# The packages for each value of `tls`. certbot renews its certificates with its own timer.
PACKAGES = {"self_signed": ("openssl",), "acme": ("openssl", "certbot")}


def _packages(cluster: "Cluster", member: Member) -> tuple[str, ...]:
    return PACKAGES.get(cluster.settings.tls, ()) if member in cluster.lb else ()


def _fact_variables(cluster: "Cluster", member: Member) -> dict[str, str]:
    settings = cluster.settings
    serves_tls = member in cluster.lb and settings.uses_tls
    certificate, key = settings.certificate_files(settings.paths.certificate_file)
    return {
        "certificate": certificate if serves_tls else "",
        "certificate_key": key if serves_tls else "",
        "shown_at": str(settings.https_port) if serves_tls else "",
        "shown_name": settings.site_host or "",
    }


def _lb_errors(cluster: "Cluster", member: Member, facts: "HostFacts") -> Iterator[str | None]:
    settings, shown, on_disk = cluster.settings, facts.shown_certificate, facts.certificate
    is_shown = shown and not is_other_certificate(shown, on_disk)
    # Only Python can find out which certificate nginx serves, so assume the one on disk without it.
    may_be_served = on_disk and (is_shown or PYTHON_PACKAGE not in facts.packages)
    # An adopted site may keep the certificate that it already serves, even an invalid one.
    is_adopted = facts.adoption or adopted_files(settings, facts)
    if not (settings.own_site and is_adopted and may_be_served):
        yield certificate_on_host_error(settings, cast(CertificateFacts, facts), datetime.now(UTC))


DECLARATIONS = Declarations(
    CertificateSettings,
    CertificateFacts,
    known_packages=PACKAGES["acme"],
    packages=_packages,
    fact_variables=_fact_variables,
    check_local_files=check_certificate,
    lb_errors=_lb_errors,
)
