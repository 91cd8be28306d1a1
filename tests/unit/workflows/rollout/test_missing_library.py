"""A new revision fails if its JVM hasn't loaded the library."""

import pytest

from roles.agent.queries.read_accepted import AcceptedIds
from roles.agent.slots.reply import SlotReply, StartedApp
from roles.agent.steps.slot import Actions
from session_cluster.rollout.plan.model import Slot
from session_cluster.rollout.slots import SlotController
from tests.advice import settings_in
from tests.unit.doubles.lone_server import LoneServer
from tests.unit.doubles.replies import printed
from tests.unit.doubles.role import FRESH_HOST
from tests.unit.doubles.tomcat import App

SLOT = Slot("app1", "blue", state="active")


@pytest.fixture
def without_library(hosts):
    hosts.answers["slot"] = printed(SlotReply(started=StartedApp(1, 2, has_library=False)))
    return hosts


@pytest.mark.parametrize("loads_library", [True, False])
def test_start_reports_whether_the_jvm_has_the_library(loads_library):
    server = LoneServer()
    assert server.start("blue", "new", app=App(loads_library=loads_library))
    assert server.reply.started.has_library == loads_library


def test_deploy_fails_until_the_operator_accepts_the_missing_library(without_library):
    problem = SlotController(without_library.run()).act(Actions.start, SLOT)
    assert "without the kit's library" in problem.reason
    accepting = without_library.run(**settings_in(problem.reason, after="all the same, add"))
    assert not SlotController(accepting).act(Actions.start, SLOT)
    stored = AcceptedIds(accepting.settings.accept_differences)
    without_library.answers["read_accepted"] = printed(stored)
    without_library.all_facts["app1"] = ["revision 0ld.1", *FRESH_HOST.splitlines()]
    assert not SlotController(without_library.run()).act(Actions.start, SLOT)


@pytest.mark.parametrize("how", ["rollback", "restore"])
def test_revision_that_has_run_before_starts_without_the_library(without_library, how):
    controller = SlotController(without_library.run())
    controller.how = how
    assert not controller.act(Actions.start, SLOT)
