"""Conditions for requesting and renewing a certificate, and the problems that status reports."""

from datetime import UTC, datetime
from typing import Any

import pytest
import trustme

from roles.certificates.acme import hook_sum, render_renewal_hook, render_renewal_retry
from roles.certificates.certificate import read_certificate
from roles.certificates.facts import FoundAcme
from roles.certificates.plan import (
    certificate_drift,
    is_renewed,
    needs_acme_certificate,
    shown_or_found,
    shows_another,
)
from roles.cluster import Cluster
from roles.lb.settings import LETS_ENCRYPT
from roles.paths import Paths
from session_cluster.check.processes import unused_port
from tests.unit.doubles.certificates import NOW, SUBJECT, make_certificate
from tests.unit.doubles.examples import cluster, survey
from tests.unit.doubles.folder_host import FolderHost
from tests.unit.doubles.named_server import named_server

NAMES = ["shop.example", "www.shop.example"]
SELF_SIGNED = {"issuer": SUBJECT, "days": 397.0, "left": 397.0}
RENEWING = FoundAcme(LETS_ENCRYPT, "sum", renews=True)


def acme_cluster(**settings: object) -> Cluster:
    return cluster(server_names=NAMES, tls="acme", **settings)


def pem(*names: str, **options: Any) -> bytes:
    return make_certificate(*names or NAMES, **options).certificate


def test_valid_certificate_is_not_requested_again() -> None:
    found = survey(certificate=pem(*reversed(NAMES)), acme=RENEWING)
    assert not needs_acme_certificate(acme_cluster(), found, NOW)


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
    assert needs_acme_certificate(acme_cluster(), survey(certificate=certificate, acme=acme), NOW)


def test_short_lived_certificate_is_not_requested_every_day() -> None:
    assert not needs_acme_certificate(
        acme_cluster(), survey(certificate=pem(days=6, left=3), acme=RENEWING), NOW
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
    assert is_renewed(survey(acme=found), "sum") is renewed


@pytest.mark.parametrize(
    ("certificate", "acme", "tls", "problems"),
    [
        (None, None, "off", []),
        (pem(), RENEWING, "acme", []),
        (pem(left=13), None, "files", ["its certificate ends on 2026-12-10"]),
        (pem(left=-1), RENEWING, "acme", ["its certificate has ended"]),
        (pem(**SELF_SIGNED), None, "self_signed", []),
        (pem(**SELF_SIGNED), None, "acme", ["no authority has given it a certificate yet"]),
        (pem(), None, "acme", ["its certificate is not renewed (certbot.timer)"]),
        (b"broken", None, "files", []),
    ],
)
def test_status_reports_problems_with_certificate(
    certificate: bytes | None, acme: FoundAcme | None, tls: Any, problems: list[str]
) -> None:
    assert certificate_drift(survey(certificate=certificate, acme=acme), tls, NOW) == problems


def test_survey_reads_authority_and_installed_renewal_hook(host: FolderHost) -> None:
    assert host.survey().acme is None
    host.write("letsencrypt/renewal.conf", f"[renewalparams]\nserver = {LETS_ENCRYPT}\n")
    assert host.survey().acme == FoundAcme(LETS_ENCRYPT, None, renews=True)
    paths = Paths("site")
    host.write("letsencrypt/hook", render_renewal_hook(paths)).chmod(0o755)
    host.write("letsencrypt/retry", render_renewal_retry(paths))
    assert host.survey().acme == FoundAcme(LETS_ENCRYPT, hook_sum(paths), renews=True)


def test_served_certificate_takes_precedence_over_file(host: FolderHost) -> None:
    old, new = (trustme.CA().issue_cert("shop.example") for _ in range(2))
    host.write("certificate.pem", new.cert_chain_pems[0].bytes().decode())
    with named_server(old) as server:
        found = host.survey(shown_at=str(server.port))
        assert shows_another(found)
        assert shown_or_found(found) == read_certificate(old.cert_chain_pems[0].bytes())
        problem = "nginx has not loaded its new certificate: deploy again"
        assert problem in certificate_drift(found, "files", datetime.now(UTC))
        host.write("certificate.pem", old.cert_chain_pems[0].bytes().decode())
        assert not shows_another(host.survey(shown_at=str(server.port)))
    # If nginx does not respond, the certificate in its file counts.
    silent = host.survey(shown_at=str(unused_port()))
    assert not shows_another(silent) and shown_or_found(silent)


def test_survey_reads_certificate_and_only_public_part_of_key(host: FolderHost) -> None:
    made = make_certificate(*NAMES)
    host.write("certificate.pem", (made.key + made.certificate).decode())
    found = host.survey()
    assert found.certificate == made.certificate
    # In the kit's own file, certificate and key always match, so the survey skips the check.
    assert found.certificate_key is None and found.certificate_sum is None
    host.write("key.pem", made.key.decode())
    found = host.survey(certificate_key="key.pem")
    assert (
        found.certificate_sum
        and found.certificate_key
        and found.certificate_key.startswith(b"-----BEGIN PUBLIC KEY")
    )
    assert "PRIVATE" not in repr(found)
