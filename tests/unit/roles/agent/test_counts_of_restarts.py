"""What a restart or a stop has cost, from the files that the library writes."""

import pytest

from roles.agent.limits import NO_STOP_SECONDS
from roles.agent.slots import accounts, saved_sessions
from roles.agent.slots.counts import count_sessions
from roles.agent.slots.slot import read_slot
from tests.unit.doubles.lone_server import LoneServer
from tests.unit.doubles.tomcat import App, Jvm

SPRING_SESSION = "hidden Spring Session keeps the sessions\n"
JETTY = "hidden the app uses JettyServletWebServerFactory\n"


def reporting(monkeypatch, report, store="memory", profile="sticky"):
    """Return a server whose JVMs all write this report, and name this store."""

    def write(name, text):
        return lambda jvm: jvm._files.write(f"{jvm._variables['SLOT_RUNTIME']}/{name}", text)

    monkeypatch.setattr(Jvm, "_report", write("sessions", report))
    monkeypatch.setattr(Jvm, "_describe", write("app", f"ready 1\nsessions {store}\n"))
    server = LoneServer()
    server.release("blue", "old", profile, App(hides_sessions=True))
    return server


def last_loss(server):
    return accounts.parse_account(accounts.account_lines(server.files, server.layout)[-1]).lost


@pytest.mark.parametrize(
    ("report", "store", "count"),
    [
        (f"{SPRING_SESSION}empty 1\n", "JdbcIndexedSessionRepository", 0),
        (f"{SPRING_SESSION}empty 0\n", "JdbcIndexedSessionRepository", None),
        (f"{JETTY}empty 1\n", "memory", 0),
        (f"{JETTY}empty 0\n", "memory", None),
        # Kit 0.7.0 has started these JVMs.
        (SPRING_SESSION, "JdbcIndexedSessionRepository", 0),
        (SPRING_SESSION, "RedisSessionRepository", 0),
        (SPRING_SESSION, "MapSessionRepository", None),
        (JETTY, "memory", None),
    ],
)
def test_jvm_without_sessions_in_memory_restarts_and_stops_without_loss(
    monkeypatch, report, store, count
):
    server = reporting(monkeypatch, report, store)
    assert server.slot("blue").sessions == count
    server.release("blue", "new", app=App(hides_sessions=True))
    assert last_loss(server) == count
    server.release("green", "newer", app=App(hides_sessions=True))
    assert server.do("stop", "blue") and last_loss(server) == count


def test_slot_with_the_kits_redis_gets_no_count(monkeypatch):
    server = reporting(monkeypatch, f"{SPRING_SESSION}empty 1\n", profile="clustered")
    assert server.slot("blue").sessions is None


def test_slot_without_sessions_in_memory_still_drains(monkeypatch):
    server = reporting(monkeypatch, f"{SPRING_SESSION}empty 1\n")
    server.release("green", "new", app=App(hides_sessions=True))
    server.drain("blue", 9 * NO_STOP_SECONDS)
    server.end_run()
    server.wait(NO_STOP_SECONDS)
    assert server.jvm("blue") and not server.slot("blue").is_vacant


@pytest.mark.parametrize(
    ("count", "loaded", "to_load", "outcome"),
    [
        ("saved 2\nended 1\n", 2, 2, (2, 1)),
        ("saved 2\nended 1\n", 1, 2, (1, 2)),
        ("saved 0\nended 3\n", 0, 0, (0, 3)),
        # A JVM of kit 0.7.0 has saved these.
        ("saved 3\ndamaged 1\n", 3, 3, (2, 1)),
    ],
)
def test_each_session_is_either_kept_or_lost(monkeypatch, count, loaded, to_load, outcome):
    server = reporting(monkeypatch, f"loaded {loaded}\nlive {loaded}\n")
    slot = read_slot(server.files, server.layout, "blue")
    path = f"{slot.sessions_folder}/SESSIONS.count"
    monkeypatch.setattr(Jvm, "shut_down", lambda _: server.files.write(path, count))
    assert server.start("blue", "new") and count_sessions(server.machine, slot).loaded == loaded
    assert server.reply.sessions == outcome
    assert saved_sessions.saved_count(server.files, slot) == to_load
    assert saved_sessions.saved_counts(server.files, slot)[0] == 3
    assert not saved_sessions.has_saved_none(server.files, slot)
