"""The session ticket key, which all load balancers share and deploys replace regularly."""

from hashlib import sha256

import pytest

from roles.engine.member import Member
from session_cluster.features.certificates.facts import CertificateFacts
from session_cluster.features.certificates.settings import CertificateSettings
from session_cluster.features.certificates.tickets import (
    KEY_BYTES,
    MAX_KEY_AGE_SECONDS,
    new_ticket_key,
    ticket_sum,
)
from tests.unit.doubles.role import OneRole, role_facts, role_settings

LBS = [Member("lb1", "192.0.2.1")]


def run_with(*lines: str, tls: str = "self_signed") -> OneRole:
    """Return a run whose load balancer has these facts."""
    settings = role_settings(CertificateSettings, tls=tls, server_names=["shop.example"])
    return OneRole(settings, {LBS[0]: role_facts(CertificateFacts, *lines)})


def test_ticket_key_is_not_created_without_tls() -> None:
    run = run_with(tls="off")
    assert new_ticket_key(run, LBS) is None and ticket_sum(run, LBS) == ""


@pytest.mark.parametrize("lines", [(), ("tickets 0ld", f"tickets_age {MAX_KEY_AGE_SECONDS + 1}")])
def test_missing_or_old_ticket_key_is_replaced(lines: tuple[str, ...]) -> None:
    run = run_with(*lines)
    key = new_ticket_key(run, LBS)
    assert key is not None and len(key) == KEY_BYTES
    assert new_ticket_key(run, LBS) == key, "all load balancers of a run get the same"
    assert ticket_sum(run, LBS) == sha256(key).hexdigest()


def test_recent_ticket_key_is_kept() -> None:
    run = run_with("tickets 0ld", f"tickets_age {MAX_KEY_AGE_SECONDS}")
    assert new_ticket_key(run, LBS) is None and ticket_sum(run, LBS) == "0ld"
