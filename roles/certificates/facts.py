"""Facts about a load balancer's certificate."""

from dataclasses import dataclass

from roles.agent.facts import Found
from roles.engine.facts import content, facts, number, text


@dataclass(frozen=True)
class FoundAcme:
    """The CA of a load balancer's certificate, and whether the certificate is renewed.

    `hook` is the checksum of the hook that loads renewed certificates; None if there is none.
    """

    directory: str
    hook: str | None
    renews: bool


def _acme(found: Found) -> FoundAcme | None:
    directory, hook, renews = (
        next(iter(found.get(f"acme_{name}", ())), None) for name in ("directory", "hook", "renews")
    )
    return FoundAcme(directory, hook, renews == "yes") if directory else None


@dataclass(frozen=True)
class CertificateFacts:
    """The certificate that nginx should use, the one that it serves, and the session ticket key."""

    certificate: bytes | None = content()
    shown_certificate: bytes | None = content()
    # For the operator's own files: their checksum, and the public key.
    certificate_sum: str | None = text()
    certificate_key: bytes | None = content()
    tickets: str | None = text()
    tickets_age: int | None = number()
    acme: FoundAcme | None = facts(_acme)
