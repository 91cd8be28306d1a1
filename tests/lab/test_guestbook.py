"""A third-party app on Spring Boot 3.5: indexed sessions, their events, and one per account."""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from secrets import token_hex

import pytest
from tenacity import retry, stop_after_delay, wait_fixed

from session_cluster.shared.visits.clients import lb_client
from session_cluster.shared.visits.walk import StepFailedError
from tests.lab.guestbook import (
    APP,
    GUEST,
    GUESTBOOK,
    KEEPER,
    logged_events,
)
from tests.lab.mirror import SECONDS, sources
from tests.lab.public_lb import public_lb
from tests.lab.removal import ADMIN
from tests.lab.rig import Rig, Seen
from tests.lab.stranger import Stranger, journey, stranger

pytestmark = pytest.mark.light

PRINCIPAL_NAME = "FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME"
USER_INDEX = f"guestbook:index:org.springframework.session.{PRINCIPAL_NAME}:"
# Java's serialization puts a few bytes before the session ID.
SESSION_ID = re.compile("[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")

PROXY_HEADERS = {
    "X-Forwarded-Proto": "https",
    "X-Forwarded-Host": "guests.example",
    "X-Forwarded-Port": "443",
}


@pytest.fixture
def guestbook(
    cluster: Rig, seen: Seen, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> Iterator[Stranger]:
    """Yield the guest book behind a load balancer with a public address that trusts a proxy."""
    monkeypatch.setenv("GUESTBOOK_PASSWORD", token_hex(16))
    settings = (*GUESTBOOK, f"trusted_proxies={json.dumps(sources(cluster)[-1:])}")
    with (
        public_lb(cluster, tmp_path) as inventory,
        stranger(cluster, APP, settings, seen, journey(GUEST), inventory=inventory) as app,
    ):
        yield app


def login_page(app: Stranger) -> str:
    """Return the login URL to which a visitor from a trusted proxy is redirected."""
    settings = app.target.cluster.settings
    with lb_client(settings, app.rig.address("lb1"), sources(app.rig)[-1], SECONDS) as client:
        return str(client.get("/", headers=PROXY_HEADERS).headers["Location"])


@retry(stop=stop_after_delay(20), wait=wait_fixed(0.2))
def wait_until_each_event_is_logged_again(before: dict[str, int], app: Stranger) -> None:
    now = logged_events(app)
    assert all(now[event] > count for event, count in before.items()), (before, now)


def assert_login_ends_previous_session(app: Stranger) -> None:
    """Check that a login on one server ends the same account's session on the other."""
    before = logged_events(app)
    with app.visitor_at("app1", KEEPER) as first, app.visitor_at("app2", KEEPER) as second:
        first.arrive()
        first.look()
        second.arrive()
        with pytest.raises(StepFailedError, match='from /login on the page "Please sign in"'):
            first.look()
        second.look()
    wait_until_each_event_is_logged_again(before, app)


def dangling_index_entries(app: Stranger) -> list[str]:
    """Return the keeper's sessions that are in the index of users, but no longer in Redis.

    Each login to the account looks up all sessions in the index.
    """
    index = app.rig.run("redis1", f"{ADMIN} smembers {USER_INDEX}keeper")
    sessions = SESSION_ID.findall(index)
    assert sessions
    keys = [f"guestbook:sessions:{session}" for session in sessions]
    counts = app.rig.run("redis1", "; ".join(f"{ADMIN} exists {key}" for key in keys)).split()
    return [key for key, count in zip(keys, counts, strict=True) if count == "0"]


@pytest.mark.sweep
def test_unmodified_guestbook_keeps_one_session_per_account(guestbook: Stranger) -> None:
    guestbook.deploy_well()
    verified = guestbook.verify_well().output
    assert "sessionAttr:entries contains exactly what the visitor sent" in verified
    assert login_page(guestbook) == "https://guests.example/login"
    assert_login_ends_previous_session(guestbook)
    assert dangling_index_entries(guestbook) == []


@pytest.mark.sweep
def test_guestbook_stays_available_during_deploys_and_profile_changes(guestbook: Stranger) -> None:
    guestbook.deploy_well()
    with guestbook.visitor_at("app1", KEEPER) as keeper:
        keeper.arrive()
    with guestbook.unnoticed("a deploy"):
        guestbook.deploy_well("release_label=v2")
    with guestbook.unnoticed("a rollback"):
        guestbook.deploy_well(script="rollback.py")
    assert dangling_index_entries(guestbook) == []
    with guestbook.interrupting("a change to sticky"):
        guestbook.deploy_well("session_profile=sticky")
    assert (
        "Redis has no key for the test session"
        in guestbook.verify_well("session_profile=sticky").output
    )
    with guestbook.interrupting("a change back to clustered"):
        guestbook.deploy_well()
