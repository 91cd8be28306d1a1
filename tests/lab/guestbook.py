"""The settings that deploy tests/apps/guestbook, the events that it logs, and its keys in Redis."""

import re
from contextlib import contextmanager

from tests.lab.rig import REDIS_ADMIN, wait_until
from tests.lab.stranger import Stranger, Written, journey

APP = "guestbook"
JAR = "tests/apps/guestbook/target/guestbook.jar"
SESSION_STARTED, SESSION_ENDED = "Visitors that have come", "Visitors that have left"
PRINCIPAL_NAME = "FindByIndexNameSessionRepository.PRINCIPAL_NAME_INDEX_NAME"
USER_INDEX = f"guestbook:index:org.springframework.session.{PRINCIPAL_NAME}:"
# Java's serialization puts a few bytes before the session ID.
SESSION_ID = re.compile("[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}")
CONTENT = """local found = {} for _, key in ipairs(redis.call("KEYS", "guestbook:*")) do
    local kind = redis.call("TYPE", key).ok
    local read = ({ hash = "HGETALL", set = "SMEMBERS", string = "MGET" })[kind]
    local parts = redis.call(read, key)
    for n in ipairs(parts) do parts[n] = redis.sha1hex(parts[n]) end
    table.sort(parts)
    local expiry = kind == "set" and "" or redis.call("PEXPIRETIME", key)
    table.insert(found, key .. expiry .. table.concat(parts)) end return found"""


def journey_of(name: str) -> Written:
    login = {"username": name, "password": "{env:GUESTBOOK_PASSWORD}"}
    return [
        {"get": "/"},
        {"post": "/login", "form": login},
        {"post": "/", "form": {"text": "{unique}"}},
        {"get": "/", "shows": "{unique}", "attribute": "entries"},
    ]


# The keeper's account allows one session: health checks and the verification use it one after the
# other. All visitors of the traffic use the guest's account at the same time.
KEEPER, GUEST = journey_of("keeper"), journey_of("guest")
GUESTBOOK = (
    f"app_name={APP}",
    f"app_jar={JAR}",
    "session_namespace=guestbook",
    "app_port=9091",
    "http_port=8091",
    'app_secrets=["GUESTBOOK_PASSWORD"]',
    journey(KEEPER),
)


def logged_events(app: Stranger) -> dict[str, int]:
    """Return how many starts and ends of sessions each server has logged."""
    show = f"journalctl -q -u {APP} -o cat"
    journals = {server: app.rig.run(server, show) for server in app.rig.members("app")}
    return {
        f"{server}: {event}": journal.count(event)
        for server, journal in journals.items()
        for event in (SESSION_STARTED, SESSION_ENDED)
    }


@contextmanager
def heard_by_all_servers(app, event, times=1):
    """Wait after the block until each server has logged the event, which arrives through Redis."""
    before = {key: count for key, count in logged_events(app).items() if key.endswith(event)}
    yield
    wait_until(lambda: all(logged_events(app)[key] >= before[key] + times for key in before), 30)


def start_sessions(app, *journeys):
    with heard_by_all_servers(app, SESSION_STARTED, times=len(journeys)):
        for steps in journeys:
            with app.visitor_at("app1", steps) as visitor:
                visitor.arrive()


def content_of_redis(rig):
    """Return each of the app's keys with its expiry and a digest of its value."""
    return set(rig.run("redis1", f"{REDIS_ADMIN} eval '{CONTENT}' 0").split())


def dangling_index_entries(rig):
    """Return the keeper's sessions that are in the index of users, but no longer in Redis.

    Each login to the account looks up all sessions in the index.
    """
    sessions = SESSION_ID.findall(rig.run("redis1", f"{REDIS_ADMIN} smembers {USER_INDEX}keeper"))
    assert sessions
    exists = f"{REDIS_ADMIN} exists guestbook:sessions:"
    return [each for each in sessions if rig.run("redis1", exists + each).strip() == "0"]
