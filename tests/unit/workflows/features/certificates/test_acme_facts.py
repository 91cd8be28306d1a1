"""Conditions for requesting and renewing a certificate, and the problems that status reports."""

from typing import Any

import pytest

from session_cluster.commands.status.certificates import certificate_warnings
from session_cluster.features.certificates.facts import CertificateFacts, FoundAcme
from session_cluster.features.certificates.plan import has_automatic_renewal, needs_acme_certificate
from session_cluster.features.certificates.settings import LETS_ENCRYPT, CertificateSettings
from tests.unit.doubles.certificates import NOW, SUBJECT, make_certificate
from tests.unit.doubles.role import role_settings

NAMES = ["shop.example", "www.shop.example"]
SELF_SIGNED = {"issuer": SUBJECT, "days": 397.0, "left": 397.0}
RENEWING = FoundAcme(LETS_ENCRYPT, "sum", renews=True)
ACME = role_settings(CertificateSettings, server_names=NAMES, tls="acme")


def pem(*names: str, **options: Any) -> bytes:
    return make_certificate(*names or NAMES, **options).certificate


def test_valid_certificate_is_not_requested_again() -> None:
    found = CertificateFacts(certificate=pem(*reversed(NAMES)), acme=RENEWING)
    assert not needs_acme_certificate(ACME, found, NOW)


@pytest.mark.parametrize(
    ("certificate", "acme"),
    [
        (None, None),
        (pem(**SELF_SIGNED), None),
        (pem(**SELF_SIGNED), RENEWING),
        # The operator's own certificate, which certbot does not renew.
        (pem(), None),
        (pem("shop.example"), RENEWING),
        (pem(*NAMES, "old.shop.example"), RENEWING),
        (pem(left=29), RENEWING),
        (pem(left=-1), RENEWING),
        (pem(days=6, left=1.9), RENEWING),
        (pem(), FoundAcme("https://acme.example/directory", "sum", renews=True)),
    ],
)
def test_certificate_is_requested_if_current_one_is_unsuitable(
    certificate: bytes | None, acme: FoundAcme | None
) -> None:
    assert needs_acme_certificate(ACME, CertificateFacts(certificate=certificate, acme=acme), NOW)


def test_short_lived_certificate_is_not_requested_every_day() -> None:
    assert not needs_acme_certificate(
        ACME, CertificateFacts(certificate=pem(days=6, left=3), acme=RENEWING), NOW
    )


@pytest.mark.parametrize(
    ("found", "renewed"),
    [
        (None, False),
        (RENEWING, True),
        (FoundAcme(LETS_ENCRYPT, None, renews=True), False),
        (FoundAcme(LETS_ENCRYPT, "0ld", renews=True), False),
        (FoundAcme(LETS_ENCRYPT, "sum", renews=False), False),
    ],
)
def test_renewal_needs_running_timer_and_current_hook(
    found: FoundAcme | None, renewed: bool
) -> None:
    assert has_automatic_renewal(CertificateFacts(acme=found), "sum") is renewed


@pytest.mark.parametrize(
    ("certificate", "acme", "tls", "problems"),
    [
        (None, None, "off", []),
        (pem(), RENEWING, "acme", []),
        (pem(left=13), None, "files", ["its certificate expires on 2026-12-10"]),
        (pem(left=-1), RENEWING, "acme", ["its certificate has expired"]),
        (pem(**SELF_SIGNED), None, "self_signed", []),
        (pem(**SELF_SIGNED), None, "acme", ["no CA has issued its certificate yet"]),
        (b"broken", None, "files", []),
    ],
)
def test_status_reports_problems_with_certificate(
    certificate: bytes | None, acme: FoundAcme | None, tls: Any, problems: list[str]
) -> None:
    assert (
        certificate_warnings(CertificateFacts(certificate=certificate, acme=acme), tls, NOW)
        == problems
    )
