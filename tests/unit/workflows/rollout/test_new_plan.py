"""A run prints a new plan if it had to wait for its lock, or if its rollout has changed."""

import logging
from pathlib import Path

import gevent
import pytest
from pyinfra.api.command import FunctionCommand
from pyinfra.api.state import StateStage
from pyinfra.context import ctx_host

from roles.engine.steps.lock import new_lock
from session_cluster.commands.deploy.hosts import preflight_refusal
from session_cluster.commands.deploy.rollout import announce, print_new_plan, roll_out
from session_cluster.rollout.rollout import Rollout
from session_cluster.shared.run.run import Run
from tests.unit.doubles.answering_hosts import LockedSite
from tests.unit.doubles.examples import KEPT_REVISIONS, RUNNING, SENDING
from tests.unit.doubles.locking_runs import wait_until
from tests.unit.doubles.role import FRESH_HOST

LB = "192.0.2.1"
NEW_PLAN = "The lock is free now, but the hosts may have changed. The new plan:"
SERVING = {LB: SENDING, "app1": RUNNING}


class WaitingSite(LockedSite):
    """A site that another run changes after a waiting run has printed its plan."""

    def take_lock(self, run: Run, changed: dict[str, list[str]], waits: bool = True) -> None:
        """Print the plan, then take the lock, which another run holds while it changes hosts."""
        announce(run)
        run.inventory.state.current_stage = StateStage.Execute
        if waits:
            self.hold(run, new_lock("deploy"), LB)
        with ctx_host.use(run.inventory.get_host(LB)):
            job = gevent.spawn(run.lock.acquirer.take, run.cluster.members[0])
            wait_until(lambda: job.ready() or run.lock.has_waited)
            self.change_hosts(changed)
            if waits:
                self.free(run, LB)
            result = job.get(timeout=20)
            assert result and result.succeeded

    def change_hosts(self, found: dict[str, list[str]]) -> None:
        """Set the state of the hosts from now on."""
        self.all_facts = {name: [*lines, *FRESH_HOST.splitlines()] for name, lines in found.items()}

    def run_step(self, run: Run) -> list[str]:
        """Run the step that prints the new plan for every host; return the refusals."""
        refusals = []
        for member in run.cluster.members:
            with ctx_host.use(run.host(member)):
                for command in print_new_plan._inner(run=run, member=member):
                    assert isinstance(command, FunctionCommand)
                    refusals.append(str(command.args[0]))
        return refusals


@pytest.fixture
def site(
    monkeypatch: pytest.MonkeyPatch, tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> WaitingSite:
    caplog.set_level(logging.INFO, "pyinfra")
    return WaitingSite(monkeypatch, tmp_path)


def printed(caplog: pytest.LogCaptureFixture) -> list[str]:
    return [record.getMessage().strip() for record in caplog.records]


def test_new_plan_matches_the_current_state_of_the_hosts(
    site: WaitingSite, caplog: pytest.LogCaptureFixture
) -> None:
    run = site.run(lock_wait=20, session_profile="sticky", firewall="off", restarts="in_place")
    site.take_lock(run, SERVING)
    app, release = run.settings.app_name, run.decision.release
    assert f"Release   {app} {release} starts on app1, app2" in printed(caplog)
    caplog.clear()
    assert site.run_step(run) == []
    lines = printed(caplog)
    variables, service = lines[3:5]
    assert variables.startswith("Settings  Variables: +") and service.startswith("Service: ~")
    assert lines[:3] + lines[5:-1] == [
        NEW_PLAN,
        f"Release   {app} {release} starts on app2",
        f"{app} 0ld → {release}, in place on app1",
        "Visitors  Requests for app1 (blue) wait for one restart, or two if it fails.",
        "Sessions  None will end.",
    ]
    assert lines[-1].startswith("Watch ")


def test_run_does_not_reuse_the_facts_of_the_new_plan(site: WaitingSite) -> None:
    run = site.run(lock_wait=20, session_profile="sticky")
    site.take_lock(run, {})
    site.run_step(run)
    site.change_hosts(SERVING)
    assert run.facts(run.cluster.app[0]).release == "0ld"


def test_run_is_refused_if_the_new_plan_is_impossible(site: WaitingSite) -> None:
    site.change_hosts(dict.fromkeys(("app1", "app2"), KEPT_REVISIONS))
    run = site.run("rollback", lock_wait=20)
    site.take_lock(run, {})
    (refusal,) = site.run_step(run)
    assert "no earlier revision" in refusal


def test_run_that_did_not_wait_prints_no_new_plan(
    site: WaitingSite, caplog: pytest.LogCaptureFixture
) -> None:
    run = site.run(lock_wait=20)
    site.take_lock(run, {}, waits=False)
    caplog.clear()
    assert site.run_step(run) == [] and printed(caplog) == []


@pytest.mark.parametrize("is_gone", [True, False])
def test_plan_that_an_obstacle_has_withheld_is_printed_if_that_is_gone(site, caplog, is_gone):
    unfit = {"app1": ["init openrc"]}
    site.change_hosts(unfit)
    run = site.run()
    assert preflight_refusal(run)
    site.take_lock(run, {} if is_gone else unfit, waits=False)
    caplog.clear()
    assert site.run_step(run) == []
    assert (NEW_PLAN in printed(caplog)) == is_gone


@pytest.mark.parametrize(("available", "is_printed"), [(3000, False), (100, True)])
def test_rollout_prints_its_plan_again_if_memory_has_run_short(
    site, caplog, monkeypatch, available, is_printed
):
    monkeypatch.setattr(Rollout, "execute", lambda rollout: None)
    site.change_hosts({**SERVING, "app1": [*RUNNING, "available_mb 4000"]})
    run = site.run(session_profile="sticky")
    run.inventory.state.current_stage = StateStage.Prepare
    site.take_lock(run, {**SERVING, "app1": [*RUNNING, f"available_mb {available}"]}, waits=False)
    host = run.inventory.get_host("app1")
    (command,) = roll_out._inner(run, run.cluster.member("app1"))
    assert command.function(host.state, host)
    assert "blue-green" in caplog.text
    assert ("app1 restarts in place" in caplog.text) == is_printed
