"""The deploy's steps that request a certificate from a CA, or stop its renewal."""

from base64 import b64encode
from datetime import UTC, datetime

import pytest

from roles.engine.member import Member
from roles.lb.tls_paths import TlsPaths
from session_cluster.features.certificates.facts import CertificateFacts
from session_cluster.features.certificates.settings import LETS_ENCRYPT, CertificateSettings
from session_cluster.features.certificates.steps import hook_sum, request_from_ca, stop_renewing
from tests.unit.doubles.certificates import make_certificate
from tests.unit.doubles.executed_steps import executed
from tests.unit.doubles.role import OneRole, role_facts, role_settings

NAME = "shop.example"
LB = Member("lb1", "192.0.2.1")


def renewing_lb(directory: str = LETS_ENCRYPT) -> list[str]:
    """Return the facts of a load balancer that has a certificate and renews it."""
    pem = make_certificate(NAME, now=datetime.now(UTC)).certificate
    return [
        f"certificate {b64encode(pem).decode()}",
        f"acme_directory {directory}",
        f"acme_hook {hook_sum(TlsPaths('site'))}",
        "acme_renews yes",
    ]


def scripts(tls: str, *lines: str) -> dict[str, dict[str, str]]:
    """Return the variables of the certificate scripts that a deploy runs with these facts."""
    settings = role_settings(CertificateSettings, app_name="site", server_names=[NAME], tls=tls)
    run = OneRole(settings, {LB: role_facts(CertificateFacts, *lines)})
    return executed(run, stop_renewing, request_from_ca)


@pytest.mark.parametrize("tls", ["off", "self_signed"])
def test_renewal_stops_if_tls_is_no_longer_acme(tls: str) -> None:
    assert not scripts(tls)
    assert list(scripts(tls, *renewing_lb())) == ["acme_leave"]


def test_existing_certificate_is_not_requested_again() -> None:
    ((script, found),) = scripts("acme").items()
    assert script == "acme"
    assert (found["asks"], found["moves"], found["directory"]) == ("yes", "", LETS_ENCRYPT)
    assert not scripts("acme", *renewing_lb())


def test_certificate_is_requested_again_from_new_ca() -> None:
    found = scripts("acme", *renewing_lb("https://acme.example/directory"))
    assert list(found) == ["acme"] and found["acme"]["moves"] == "yes"


def test_stopped_renewal_timer_is_started_without_new_request() -> None:
    found = scripts("acme", *(line for line in renewing_lb() if line != "acme_renews yes"))
    assert list(found) == ["acme"] and found["acme"]["asks"] == ""
