"""A release with a renamed session class is stopped by real sessions, which notice nothing."""

from collections.abc import Iterator
from pathlib import Path
from secrets import token_hex

import pytest

from tests.lab import releases
from tests.lab.guestbook import GUEST, GUESTBOOK, SESSION_STARTED, logged_events
from tests.lab.removal import ADMIN
from tests.lab.rig import Rig, Seen, wait_until
from tests.lab.stranger import Stranger, Written, journey, stranger

pytestmark = pytest.mark.light

JAR = "tests/apps/guestbook/target/guestbook.jar"
LOGIN = [*GUEST[:2], {"get": "/", "shows": "Guest book"}]
# Creates no session, so all events and keys that appear are the rehearsal's.
NO_SESSION = (journey([{"get": "/actuator/health"}]), "rehearsal_path=/")
# With this, each request adds its session to the index of users.
SAVES_ALL = 'spring_properties={"spring.session.redis.save-mode": "always"}'
# The app connects to Redis while it starts, which is slow on a busy machine.
PATIENT = ("redis_timeout_ms=20000", "redis_connect_timeout_ms=20000")
NUMBERS = "3 of 5 sessions can be read; 2 contain kit.guestbook.Entries of another version."
CONTENT = """local found = {} for _, key in ipairs(redis.call("KEYS", "guestbook:*")) do
    local kind = redis.call("TYPE", key).ok
    local read = ({ hash = "HGETALL", set = "SMEMBERS", string = "MGET" })[kind]
    local parts = redis.call(read, key)
    for n in ipairs(parts) do parts[n] = redis.sha1hex(parts[n]) end
    table.sort(parts)
    local expiry = kind == "set" and "" or redis.call("PEXPIRETIME", key)
    table.insert(found, key .. expiry .. table.concat(parts)) end return found"""


@pytest.fixture
def guestbook(cluster: Rig, seen: Seen, monkeypatch: pytest.MonkeyPatch) -> Iterator[Stranger]:
    monkeypatch.setenv("GUESTBOOK_PASSWORD", token_hex(16))
    delete = f"{ADMIN} --scan --pattern 'guestbook:*' | sed 's/^/del /' | {ADMIN}"
    cluster.run("redis1", delete)
    with stranger(cluster, "guestbook", (*GUESTBOOK, SAVES_ALL, *PATIENT), seen) as app:
        yield app
    cluster.run("redis1", delete)


def content(app: Stranger) -> set[str]:
    return set(app.rig.run("redis1", f"{ADMIN} eval '{CONTENT}' 0").split())


def start_sessions(app: Stranger, *journeys: Written) -> None:
    """Send a visitor on each journey, and wait for the events, which arrive through Redis."""
    expected = {
        event: count + len(journeys)
        for event, count in logged_events(app).items()
        if event.endswith(SESSION_STARTED)
    }
    for steps in journeys:
        with app.visitor_at("app1", steps) as visitor:
            visitor.arrive()
    wait_until(lambda: expected.items() <= logged_events(app).items(), 30)


@pytest.mark.parametrize(
    "restarts",
    [
        pytest.param("auto", marks=pytest.mark.one_server),
        # In place, only another server still has the running release to compare with.
        pytest.param("in_place", marks=pytest.mark.sweep),
    ],
)
def test_renamed_class_stops_the_release_unless_it_is_tolerated(
    guestbook: Stranger, tmp_path: Path, restarts: str
) -> None:
    guestbook.deploy_well(*NO_SESSION)
    start_sessions(guestbook, GUEST, GUEST, LOGIN, LOGIN, GUEST[:1])
    jar = releases.with_renamed_class(tmp_path / "new.jar", JAR, "guestbook/Entries", "Remarks")
    new = (jar, f"restarts={restarts}")
    before, events = content(guestbook), logged_events(guestbook)

    stopped = guestbook.deploy(*new, *NO_SESSION)
    assert stopped.exit_code == 1, stopped.output
    assert f"health check failed: rehearsal: {NUMBERS}" in stopped.output, stopped.output
    assert len(before) > 10 and content(guestbook) == before
    assert logged_events(guestbook) == events

    tolerated = guestbook.deploy_well(*new, journey(GUEST), "rehearsal_tolerance=2").output
    assert f"Rehearsal: {NUMBERS}" in tolerated
    assert "A rollback would break sessions: the running release can't read" in tolerated
