"""Nothing kills a candidate while its log shows a migration that makes progress."""

import pytest

from roles.agent.limits import MIGRATION_SECONDS, SILENCE_SECONDS
from roles.agent.machine.network import ProbeResponse
from tests.unit.doubles.app_machine import CHECKS
from tests.unit.doubles.lone_server import PORTS, LoneServer

FLYWAY = 'Migrating schema "public" to version "2 - index"'
FLYWAY_ENDS = 'Successfully applied 1 migration to schema "public", now at version v2'
CHANGE_SET = "Running Changeset: main.xml::index::team"
CHANGE_SET_RAN = "ChangeSet main.xml::index::team ran successfully in 9ms"
UNLOCKS = "Successfully released change log lock"
TIMEOUT = CHECKS.readiness_timeout
NEVER = float("inf")


class Release:
    """The release "new" logs each line of `log` at its second, and is ready at `ready_at`."""

    def __init__(self, log, ready_at=NEVER, slot="green", at_second_10=lambda server: None):
        self.server = server = LoneServer()
        server.release("blue", "old")
        self.sessions = server.visit("blue", 2)
        self._slot, self._log, self._event = slot, log, at_second_10
        self._began, self.lived = server.clock.now(), 0
        ask = server.kernel.ask

        def ask_slow_app(url):
            is_slow = self._runs and f":{PORTS[slot]}/" in url and self.age < ready_at
            return ProbeResponse(0) if is_slow else ask(url)

        server.kernel.ask = ask_slow_app
        server.clock.listeners.insert(0, self._tick)

    @property
    def age(self):
        return self.server.clock.now() - self._began

    @property
    def _runs(self):
        jvm = self.server.jvm(self._slot)
        return bool(jvm) and jvm.release == "new"

    def _tick(self):
        if self._runs:
            self.lived = self.age
            if line := self._log.get(self.age):
                self.server.systemd.slots[self._slot].log.append((self.server.clock.now(), line))
        if self.age == 10:
            self._event(self.server)

    def start(self):
        return self.server.start(self._slot, "new")


@pytest.mark.parametrize(
    ("log", "ready_at"),
    [
        ({5: FLYWAY, 600: FLYWAY_ENDS}, 620),
        ({5: FLYWAY, TIMEOUT - 1: FLYWAY_ENDS}, TIMEOUT + 20),
        ({5: CHANGE_SET, 50: CHANGE_SET_RAN, 200: CHANGE_SET, 300: UNLOCKS}, 320),
        ({5: FLYWAY, 3000: FLYWAY, 6000: FLYWAY_ENDS}, 6020),
    ],
)
def test_release_gets_its_readiness_timeout_after_its_migrations(log, ready_at):
    assert Release(log, ready_at).start()


@pytest.mark.parametrize(
    ("log", "seconds"),
    [
        ({}, TIMEOUT),
        ({5: "Waiting for changelog lock....", 50: "Waiting for changelog lock...."}, TIMEOUT),
        ({5: "Database is up to date, no changesets to execute", 50: UNLOCKS}, TIMEOUT),
        ({5: CHANGE_SET, 9: "Tomcat started on port 8080 (http)"}, TIMEOUT),
        ({5: FLYWAY, 100: FLYWAY_ENDS}, 100 + TIMEOUT),
    ],
)
def test_release_that_is_not_migrating_still_times_out(log, seconds):
    release = Release(log)
    assert not release.start() and release.age == pytest.approx(seconds, abs=3)
    assert "raise readiness_timeout" in release.server.reply.failure.reason


def test_migration_that_stays_silent_ends_with_advice():
    release = Release({5: FLYWAY})
    assert not release.start() and release.age == pytest.approx(5 + MIGRATION_SECONDS, abs=3)
    assert "Look in the database" in release.server.reply.failure.reason
    assert release.server.do("revert", "green") and not release.server.jvm("green")


def fall_silent(server):
    server.has_live_run = False


def run_short_of_memory(server):
    server.kernel.free_mb = 1


@pytest.mark.parametrize(
    ("slot", "event"),
    [
        ("green", fall_silent),
        ("green", LoneServer.end_run),
        ("green", run_short_of_memory),
        ("blue", LoneServer.end_run),
    ],
)
def test_supervisor_kills_the_candidate_only_after_its_migration(slot, event):
    release = Release({5: FLYWAY, 200: FLYWAY_ENDS}, slot=slot, at_second_10=event)
    assert not release.start() and release.lived == pytest.approx(200, abs=1)
    release.server.wait(SILENCE_SECONDS)
    assert release.server.jvm("blue").sessions == release.sessions


def test_run_that_comes_back_during_the_migration_keeps_its_candidate():
    release = Release({5: FLYWAY, 200: FLYWAY_ENDS}, ready_at=210, at_second_10=fall_silent)
    server = release.server
    server.clock.listeners.append(lambda: release.age > 80 and server.renew_lock("run"))
    assert release.start() and server.do("accept", "green")


def test_revert_waits_for_a_migration_of_an_app_that_is_already_ready():
    release = Release({1: FLYWAY, 200: FLYWAY_ENDS}, ready_at=3)
    assert release.start() and release.server.do("revert", "green")
    assert release.lived == pytest.approx(200, abs=1) and not release.server.jvm("green")


def test_migration_of_an_earlier_jvm_does_not_count():
    release = Release({})
    release.server.systemd.slots["green"].log.append((release.server.clock.now() - 1, FLYWAY))
    assert not release.start() and release.age == pytest.approx(TIMEOUT, abs=3)
