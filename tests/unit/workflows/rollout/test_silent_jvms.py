"""A JVM that doesn't answer is unknown, and not absent."""

from dataclasses import replace

import pytest

from roles.agent.slots.readiness import PROBE_SECONDS
from roles.profile import Profile
from session_cluster.rollout.observing import slot_of
from tests.unit.doubles.lone_server import LoneServer
from tests.unit.workflows.rollout.test_planner import plan, site_after
from tests.unit.workflows.rollout.test_swap_into_redis import jvms
from tests.unit.workflows.rollout.test_unallowed_losses import refusal


@pytest.mark.parametrize(("seconds", "answers"), [(PROBE_SECONDS, True), (60, False)])
def test_facts_wait_for_a_busy_jvm(seconds, answers):
    server = LoneServer()
    server.release("blue", "r1")
    server.jvm("blue").silences = [seconds]
    facts = server.facts()
    assert (facts.answers, facts.is_silent) == (answers, not answers)


def test_facts_wait_for_a_jvm_that_is_starting():
    server = LoneServer()
    server.release("blue", "r1")
    server.systemd.slots["blue"].stop()
    server.systemd.slots["blue"].start()
    assert server.facts().answers


@pytest.mark.parametrize("servers", [1, 2])
@pytest.mark.parametrize("host", [{}, {"obstacle": "files"}])
@pytest.mark.parametrize("may_end_sessions", [False, True])
def test_swap_moves_the_sessions_of_a_jvm_that_stays_silent(servers, host, may_end_sessions):
    site = site_after("clustered", servers=servers, **host)
    jvms(site)[0].silences = [60]
    planned = plan(site, "sticky", may_end_sessions=may_end_sessions)
    assert planned.moves_out_of_redis and not planned.gives_up_redis


def test_sessions_that_a_slow_jvm_has_yet_to_load_are_not_given_up():
    server = LoneServer()
    server.release("blue", "r1")
    server.visit("blue", 2)
    unit = server.systemd.slots["blue"]
    unit.stop()
    server.files.move(f"{unit.sessions_folder}/SESSIONS.ser", f"{unit.sessions_folder}/next.ser")
    unit.start()
    unit.due += 60
    facts = server.facts()
    slot = slot_of("app1", facts, facts.slot("active"), "r1", 0)
    assert (slot.loss(Profile.STICKY), slot.loss(Profile.CLUSTERED)) == (0, None)

    site = site_after("sticky", obstacle="files")
    (found,) = site.site().servers
    servers = (replace(found, slots=(slot, found.slots[1])),)
    assert "wait on disk" in refusal(site, "clustered", found={"servers": servers})
