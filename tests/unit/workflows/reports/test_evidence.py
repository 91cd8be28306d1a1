"""The real agent changes a server, and the facts before and after say what has ended."""

from dataclasses import replace

import pytest

from roles.agent.queries import app_facts
from roles.agent.slots.changes import revert
from roles.agent.slots.slot import read_slot
from roles.engine.errors import UnreadableError
from roles.engine.member import Member
from roles.lb.backends import Backend
from roles.profile import Profile
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.reports.evidence import losses_on_hosts
from session_cluster.shared.run.record import Unknown
from tests.unit.doubles.app_machine import CHECKS
from tests.unit.doubles.lone_server import LINGER, LoneServer
from tests.unit.doubles.tomcat import App

APP, LB = Member("app1", "192.0.2.11"), Member("lb1", "192.0.2.1")
CRASHED = "the JVM of app1 (blue) has crashed"


class Server(LoneServer):
    """Has three sessions in the slot blue when the run begins."""

    def __init__(self, profile="sticky", app=None):
        super().__init__()
        self.release("blue", "old", profile, app)
        self.visit("blue", 3)
        self.begin_run()

    def begin_run(self):
        self.before = self.readings()

    def readings(self):
        facts = self.facts()
        routes = tuple(Backend(s.id, f"{APP.address}:{s.port}", s.profile) for s in facts.slots)
        return {APP: HostFacts(**vars(facts)), LB: HostFacts(backends=routes)}

    def ended(self, **changes):
        """Return the number of ended sessions, or the reasons why it is unknown."""
        after = self.readings() | {
            each: changes[each.name] for each in (APP, LB) if each.name in changes
        }
        losses = list(losses_on_hosts([APP], [LB], self.before, after, []))
        return [each.reason for each in losses if isinstance(each, Unknown)] or sum(losses)

    def crash(self, name):
        self.systemd.slots[name].crash()
        self.wait(10)

    def hand_over(self):
        self.release("green", "new")
        assert self.do("offer", "blue") and self.do("share", "blue")


@pytest.fixture
def server():
    return Server()


def test_stop_and_restart_report_numbers(server):
    server.visit("blue", is_saveable=False)
    server.release("blue", "new")
    assert server.ended() == 1
    server.release("green", "newer")
    assert server.do("stop", "blue") and server.ended() == 1 + 3


def test_losses_of_earlier_runs_do_not_count(server):
    server.release("green", "new")
    assert server.do("stop", "blue")
    server.begin_run()
    assert server.ended() == 0


@pytest.mark.parametrize(("end", "ended"), [("accept", 3), ("revert", 0)])
def test_sessions_that_a_candidate_lacks_end_only_if_it_is_accepted(server, end, ended):
    assert server.start("blue", "new", app=App(loads_sessions=False))
    assert server.ended() == ["app1 (blue) has not finished its restart"]
    assert server.do(end, "blue") and server.ended() == ended


@pytest.mark.parametrize("reader", ["count_sessions", "account_lines"])
def test_revert_while_the_first_facts_are_read_is_no_crash(server, monkeypatch, reader):
    """The supervisor reverts a killed run's candidate as soon as the next run has the lock."""
    assert server.start("blue", "new")
    read = getattr(app_facts, reader)

    def revert_and_read(*arguments):
        monkeypatch.undo()
        slot = read_slot(server.files, server.layout, "blue")
        assert revert(server.machine, slot, CHECKS) == ""
        return read(*arguments)

    monkeypatch.setattr(app_facts, reader, revert_and_read)
    server.begin_run()
    assert server.ended() == 0
    server.crash("blue")
    assert server.ended() == [CRASHED]


@pytest.mark.parametrize("then", ["nothing", "restart", "stop"])
def test_crash_is_unknown_whatever_the_run_does_with_the_slot_afterwards(server, then):
    server.crash("blue")
    if then != "nothing":
        server.release("blue" if then == "restart" else "green", "new")
    assert then != "stop" or server.do("stop", "blue")
    assert server.ended() == [CRASHED]


def test_crash_of_a_jvm_that_the_run_has_started_is_unknown(server):
    server.release("blue", "new")
    server.crash("blue")
    assert server.ended() == [CRASHED]


def test_reboot_is_named(server):
    server.reboot()
    server.wait(10)
    assert server.ended() == ["app1 has rebooted"]


def test_reboot_of_a_patch_keeps_the_saved_sessions(server):
    assert server.do("suspend", "blue")
    server.reboot()
    assert server.do("revert", "blue") and server.ended() == 0


def test_crash_ends_no_session_in_redis():
    server = Server("clustered")
    server.crash("blue")
    assert server.ended() == 0


def test_crash_in_redis_may_end_sessions_during_a_swap():
    server = Server("clustered")
    server.release("green", "new")
    server.crash("blue")
    assert server.ended() == [CRASHED]


def test_surviving_jvm_of_a_handover_accounts_for_the_crashed_one(server):
    server.hand_over()
    server.crash("blue")
    assert server.ended() == [CRASHED]
    assert server.do("stop", "blue") and server.ended() == 0


@pytest.mark.parametrize("restarts", [True, False])
def test_sessions_that_nobody_can_count_are_unknown(restarts):
    server = Server(app=App(hides_sessions=True))
    server.release("blue" if restarts else "green", "new")
    assert restarts or server.do("stop", "blue")
    assert server.ended() == ["app1 (blue) could not count its sessions"]


def test_supervisor_accounts_for_its_restart_and_its_stop(server):
    server.release("green", "new")
    server.drain("blue")
    server.wait(LINGER + 10)
    assert server.jvm("blue").release == "new" and server.ended() == 0
    server.kernel.free_mb = 1
    server.wait(2)
    assert server.jvm("blue") is None and server.ended() == 3


def test_stop_works_on_a_full_disk_but_has_no_account(server):
    server.release("green", "new")
    server.is_disk_full = True
    assert server.do("stop", "blue") and server.jvm("blue") is None
    assert server.ended() == [CRASHED]


@pytest.mark.parametrize("host", ["app1", "lb1"])
def test_unreadable_host_is_unknown(server, host):
    assert server.ended(**{host: UnreadableError()}) == [f"{host} could not be read"]


def test_sessions_without_a_route_are_unknown(server):
    other = replace(server.before[LB], backends=(Backend("1", "192.0.2.12:8080", Profile.STICKY),))
    assert server.ended(lb1=other) == ["nginx on lb1 has no route to app1 (blue)"]
