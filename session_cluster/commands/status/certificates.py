"""Describes the certificate of a load balancer."""

from datetime import datetime

from roles.lb.facts import LbFacts
from roles.lb.tls_settings import Tls
from roles.x509.certificate import ENDS_SOON, Certificate, read_certificate


def served_or_installed_certificate(facts: LbFacts) -> Certificate | None:
    shown = read_certificate(facts.shown_certificate or b"")
    return shown or read_certificate(facts.certificate or b"")


def certificate_warnings(facts: LbFacts, tls: Tls, now: datetime) -> list[str]:
    """Return warnings if the certificate expires soon, or if ACME hasn't issued one yet."""
    certificate = served_or_installed_certificate(facts)
    if certificate is None or tls == "off":
        return []
    warnings = []
    if certificate.ends <= now:
        warnings.append("its certificate has expired")
    elif certificate.ends_soon(now, ENDS_SOON):
        warnings.append(f"its certificate expires on {certificate.ends:%Y-%m-%d}")
    if tls == "acme" and certificate.is_self_signed:
        warnings.append("no CA has issued its certificate yet")
    return warnings
