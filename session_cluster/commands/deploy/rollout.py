"""Runs the rollout (session_cluster/rollout/) as a pyinfra operation.

The rollout updates the app servers and nginx. pyinfra calls the steps in this module once per host,
but all hosts share a single rollout.
"""

from contextlib import nullcontext
from functools import cache, partial
from typing import NamedTuple

from gevent import spawn
from pyinfra import logger
from pyinfra.api import FunctionCommand, Host
from pyinfra.api.state import State, StateStage

from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, refuse, step
from roles.engine.steps.once import Once
from session_cluster.commands.deploy.failed_rollout import explain_and_recover
from session_cluster.commands.deploy.hosts import preflight_refusal
from session_cluster.commands.deploy.printed_plan import print_changed_plan, print_plan
from session_cluster.features.adoption import state as adoption
from session_cluster.features.migrations.rolling_back import require_telling_journey
from session_cluster.rollout.goals import goal_of
from session_cluster.rollout.outside_losses import losses_by_replacement
from session_cluster.rollout.plan.model import StepError
from session_cluster.rollout.preloading import preload_visitors
from session_cluster.rollout.proof.start_pages import start_pages_of
from session_cluster.rollout.rollout import Rollout
from session_cluster.rollout.start_page_check import record_start_pages
from session_cluster.shared.run.accepted_before import remember_accepted
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.in_redis import fresh_caches

ROLLOUT_STEP = "Update the slots and nginx"


def apply(run: Run, member: Member) -> None:
    """Queue the rollout, and print the plan; raises RefusedError if it can't be carried out."""
    roll_out(run, member)
    if member == run.members[0]:
        run.at_begin.append(partial(spawn, preload_visitors))
        # If the preflight checks will refuse the run, a printed plan would only mislead the user.
        if not preflight_refusal(run):
            announce(run)


def announce(run: Run) -> None:
    print_plan(run, shared_rollout_of(run).planned(run.stage).rollout)


@step(ROLLOUT_STEP)
def roll_out(run: Run, member: Member) -> Commands:
    shared = shared_rollout_of(run)
    if member in shared.planned(run.stage).changed_hosts:
        yield FunctionCommand(shared.join, (), {})


class PlannedRollout(NamedTuple):
    """A rollout before its first step."""

    rollout: Rollout
    changed_hosts: list[Member]


class SharedRollout:
    """Plans and executes a run's rollout for the first host that asks, while the others wait."""

    def __init__(self, run: Run) -> None:
        self._run = run
        # The rollout is planned while pyinfra prepares its operations, and again when pyinfra
        # executes them.
        self._planned: dict[StateStage, Once[PlannedRollout]] = {}
        self._execution: Once[None] | None = None

    def planned(self, stage: StateStage) -> PlannedRollout:
        if stage not in self._planned:
            self._planned[stage] = Once(self._plan)
        return self._planned[stage].get()

    def _plan(self) -> PlannedRollout:
        rollout = new_rollout(self._run)
        return PlannedRollout(rollout, list(filter(rollout.changes, self._run.members)))

    def join(self, state: State, host: Host) -> bool:
        """Start the rollout or wait for it; return whether the step has succeeded on `host`."""
        run = self._run
        rollout, changed = self.planned(run.stage)
        if self._execution is None:
            self._execution = Once(partial(self._execute, rollout))
        try:
            self._execution.get()
        except RefusedError as error:
            # Every host's step receives the error. Report it once, preferably on the failed host.
            failed = [each for each in changed if run.failure and each.name == run.failure.host]
            return host.name != (failed or changed)[0].name or refuse(state, host, str(error))
        return True

    def _execute(self, rollout: Rollout) -> None:
        """Execute the rollout. If a step fails, recover the site, then raise RefusedError."""
        run = self._run
        if rollout.plan.refusal:
            raise RefusedError(rollout.plan.refusal)
        print_changed_plan(run, rollout, announced=self.planned(StateStage.Prepare).rollout)
        try:
            with fresh_caches(run) if run.command.rolls_back else nullcontext():
                rollout.execute()
        except StepError as error:
            raise RefusedError(explain_and_recover(run, rollout, error)) from None
        if run.command.installs_jar and losses_by_replacement(run.cluster, run.first_facts):
            run.record.note_uncounted_loss("all app servers are new")
        if run.command.installs_jar:
            remember_accepted(run)
        if not rollout.start_pages:
            record_start_pages(start_pages_of(run), rollout.progress)


@cache
def shared_rollout_of(run: Run) -> SharedRollout:
    return SharedRollout(run)


def new_rollout(run: Run) -> Rollout:
    """Plan the rollout that the run's command asks for."""
    goal = goal_of(run)
    require_telling_journey(run)
    if run.command.installs_jar and adoption.is_pending(run):
        # Import late, because this loads an HTTP client and the adoption's part of the agent.
        from session_cluster.features.adoption.rollout import AdoptingRollout

        return AdoptingRollout(run, goal)
    return Rollout(run, goal)


@step("Print the new plan, if the run has waited for the lock")
def print_new_plan(run: Run, member: Member) -> Commands:
    if member != run.members[0] or run.stage != StateStage.Execute:
        return
    # `apply` normally prints the plan before this command takes the deploy lock. If the command
    # then waited for the lock, another command may have made that plan outdated.
    #
    # `preflight_refusal(run)` returns the cached preflight errors from before the lock was taken.
    # If there were errors, `apply` printed no plan. With -y (no confirmation prompt), the command
    # still takes the lock and repeats the checks. If the checks now pass, the user needs a plan.
    if not run.lock.has_waited and not preflight_refusal(run):
        return
    try:
        # Plan with a temporary Run object, because each Run caches its plan. The real `run` must
        # plan later, after packages such as Java and nginx are installed on the hosts. Otherwise
        # the rollout would use outdated facts about the hosts.
        replanned = Run(run.inventory, run.command)
        if not preflight_refusal(replanned):
            logger.info("    The lock is free now, but the hosts may have changed. The new plan:")
            announce(replanned)
    except RefusedError as error:
        yield FunctionCommand(refuse, (str(error),), {})
