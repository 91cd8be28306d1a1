"""Runs without due steps take no lock; the others take it before their first step."""

from collections.abc import Generator

import pytest
from pyinfra.api.command import FunctionCommand
from pyinfra.api.host import Host
from pyinfra.api.operation import add_op, operation
from pyinfra.api.operations import run_ops
from pyinfra.api.state import State, StateStage
from pyinfra.context import ctx_host, ctx_state, host

from roles.engine.errors import RefusedError
from roles.engine.steps.changes import refuse
from roles.engine.steps.run import LockedRun
from tests.unit.doubles.locked_hosts import LockedHosts
from tests.unit.doubles.scripted_hosts import NAMES

LAST = NAMES[-1]


class Site:
    """Hosts for complete pyinfra runs, with a step that is due on some of them."""

    def __init__(self, locked: LockedHosts) -> None:
        self.locked = locked
        self.due: set[str] = set()
        self.refused: set[str] = set()
        # For each host that ran its step, the IDs of all hosts' locks at that time.
        self.lock_holders: dict[str, set[str | None]] = {}

    def prepare(self, run: LockedRun) -> None:
        """Plan the steps of all hosts."""
        state = run.inventory.state
        state.current_stage = StateStage.Prepare

        @operation()
        def change(run: LockedRun) -> Generator[FunctionCommand, None, None]:
            if host.name in self.refused and state.current_stage == StateStage.Prepare:
                raise RefusedError("not this one")
            if host.name in self.refused:
                yield FunctionCommand(refuse, ("not this one",), {})
            if host.name in self.due:
                yield FunctionCommand(self._run_step, (run,), {})

        with ctx_state.use(state):
            for member in run.members:
                state.activate_host(run.host(member))
                with ctx_host.use(run.host(member)):
                    run.lock.take(member)
                    add_op(state, change, run, host=run.host(member))
                    run.lock.release(member)

    def execute(self, run: LockedRun) -> None:
        """Run the steps of all hosts."""
        run.inventory.state.current_stage = StateStage.Execute
        run_ops(run.inventory.state)

    def _run_step(self, state: State, host: Host, run: LockedRun) -> bool:
        self.lock_holders[host.name] = self.locked.holders(run)
        return True

    @property
    def lock_requests(self) -> int:
        """The number of requests to take, renew or release a lock."""
        actions = ("take", "renew", "release")
        return sum(self.locked.asked[name, action] for name in NAMES for action in actions)


@pytest.fixture
def site(locked: LockedHosts) -> Site:
    return Site(locked)


def test_run_without_due_steps_takes_no_lock(site: Site) -> None:
    run = site.locked.run()
    site.prepare(run)
    site.execute(run)
    assert site.lock_requests == 0 and site.lock_holders == {}


def test_step_that_becomes_due_after_the_plan_is_not_run(site: Site) -> None:
    run = site.locked.run()
    site.prepare(run)
    site.due = set(NAMES)
    site.execute(run)
    assert site.lock_requests == 0 and site.lock_holders == {}


def test_all_hosts_are_locked_if_a_step_is_due_on_one(site: Site) -> None:
    run, site.due = site.locked.run(), {LAST}
    site.prepare(run)
    site.execute(run)
    assert site.lock_holders == {LAST: {run.lease.id}}
    assert site.locked.holders(run) == {None}


def test_due_steps_are_determined_again_under_the_lock(site: Site) -> None:
    run, site.due = site.locked.run(), {LAST}
    site.prepare(run)
    # Another run has changed the hosts in between.
    site.due = {NAMES[1]}
    site.execute(run)
    assert site.lock_holders == {NAMES[1]: {run.lease.id}}


def test_hosts_are_locked_and_released_if_a_step_refuses_the_run(site: Site) -> None:
    run, site.refused = site.locked.run(), {LAST}
    site.prepare(run)
    site.execute(run)
    assert [host.name for host in run.inventory.state.failed_hosts] == [LAST]
    assert [site.locked.asked[name, "release"] for name in NAMES] == [1, 1, 1, 1]


def test_due_steps_are_determined_after_the_users_confirmation(site: Site) -> None:
    run = site.locked.run()
    run.inventory.state.check_for_changes = True
    site.prepare(run)
    site.due = {LAST}
    site.execute(run)
    assert site.lock_holders == {LAST: {run.lease.id}}
