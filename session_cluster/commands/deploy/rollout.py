"""Prints the plan, and runs the rollout (session_cluster/rollout/) as a pyinfra operation.

The rollout updates the app servers and nginx. pyinfra calls the steps in this module once per host,
but all hosts share a single rollout.
"""

from collections.abc import Iterable, Sequence
from contextlib import nullcontext
from functools import cache, partial
from posixpath import dirname

from gevent import spawn
from pyinfra import logger
from pyinfra.api import FunctionCommand, Host
from pyinfra.api.state import State, StateStage

from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, lost_lock_message, refuse, step
from roles.engine.steps.locking import has_waited
from roles.engine.steps.once import Once
from roles.engine.steps.run import PLAN, Failure
from roles.redis.password_rotation import rotation_messages
from roles.redis.steps import announced_restart, mixed_version_warnings
from session_cluster.commands.deploy.app_user import announced_app_user
from session_cluster.commands.deploy.differences import show_differences
from session_cluster.commands.deploy.hosts import announced_libraries, preflight_refusal
from session_cluster.commands.deploy.session_check import SESSION_LOST
from session_cluster.commands.deploy.warnings import (
    announced_app_warnings,
    announced_edits,
    announced_old_revision,
    announced_warnings,
)
from session_cluster.features.adoption import state as adoption
from session_cluster.features.firewall.rules import announced_firewall
from session_cluster.features.migrations.comparison import changes_of
from session_cluster.features.migrations.wording import planned
from session_cluster.rollout.announcement import Announcer
from session_cluster.rollout.causes import outside_causes
from session_cluster.rollout.goals import goal_of
from session_cluster.rollout.outside_losses import losses_by_replacement
from session_cluster.rollout.plan.actions import Action, Trait
from session_cluster.rollout.plan.model import Goal, StepError
from session_cluster.rollout.preloading import preload_visitors
from session_cluster.rollout.proof.start_pages import start_pages_of
from session_cluster.rollout.recovery import Recovery
from session_cluster.rollout.runner import Runner
from session_cluster.rollout.start_page_check import record_start_pages
from session_cluster.shared.catalog import DRAIN
from session_cluster.shared.comparison.steps import announced_changes
from session_cluster.shared.hooks.steps import announced_command
from session_cluster.shared.output.plan import Section, Topic, plan_lines
from session_cluster.shared.reports.record import record_of
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.in_redis import fresh_caches

ROLLOUT_STEP = "Update the slots and nginx"

# What a failed step has shown. A setting, the journey or the host may be at fault, and not the
# release.
FAILURES = {
    Action.ROUTE: "nginx failed on {}.",
    Action.PROBE: "The running app does not respond on {}.",
    Action.START: "The app did not become ready on {}.",
    Action.CHECK: "The health checks failed on {}.",
}


def _other_sections(run: Run) -> list[Section]:
    """Return the parts of the plan that aren't about the rollout."""
    if run.command is DRAIN:
        return [(Topic.WARNING, announced_edits(run))]
    is_deploy = run.command.installs_jar
    warnings = [
        *announced_app_warnings(run),
        *announced_warnings(run.cluster, run.facts),
        *(announced_old_revision(run) if run.decision.restores_revision else []),
        *announced_edits(run),
    ]
    hosts = [
        *announced_app_user(run),
        *announced_libraries(run),
        *(announced_restart(run.redis) if is_deploy else []),
        *mixed_version_warnings(run.redis),
        *rotation_messages(run.redis),
        *(announced_firewall(run) if is_deploy else []),
        *announced_command(run),
    ]
    return [(Topic.WARNING, warnings), (Topic.HOSTS, hosts)]


def runner_of(run: Run, goal: Goal) -> Runner:
    if run.command.installs_jar and adoption.is_pending(run):
        # Import late, because this loads an HTTP client and the adoption's part of the agent.
        from session_cluster.features.adoption.runner import AdoptingRunner

        return AdoptingRunner(run, goal)
    return Runner(run, goal)


@cache
def _planned(run: Run, stage: StateStage) -> Once[tuple[Runner, list[Member]]]:
    """Return a lazily computed pair: the rollout's runner, and the hosts that it will change.

    `stage` is only a cache key. The rollout is planned once while pyinfra prepares its operations,
    and again when pyinfra executes them.
    """

    def plan() -> tuple[Runner, list[Member]]:
        runner = runner_of(run, goal_of(run))
        return runner, list(filter(runner.changes, run.members))

    return Once(plan)


def announce(run: Run) -> None:
    """Print the plan; raises RefusedError if it can't be carried out."""
    runner, _ = _planned(run, run.stage).get()
    if runner.plan.refusal:
        raise RefusedError(runner.plan.refusal)
    assert runner.plan.cutover is not None
    routing = runner.routing(runner.plan.cutover)
    others = [(Topic.SETTINGS, announced_changes(run, routing)), *_other_sections(run)]
    show_differences(run, routing)
    _print_plan(run, runner, others)


def _print_plan(run: Run, runner: Runner, others: Sequence[Section] = ()) -> None:
    database = Topic.DATABASE, planned(changes_of(run))
    old_site = Topic.OLD_SITE, runner.old_site_lines()
    losses = [*runner.planning.outside_losses, *runner.old_site_losses()]
    sections = Announcer(run).sections(runner.site, runner.goal, runner.plan, losses)
    for line in plan_lines([database, old_site, *sections, *others]):
        logger.info(f"    {line}", extra={PLAN: True})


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
    if not has_waited(run) and not preflight_refusal(run):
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


def _recover(run: Run, runner: Runner, error: StepError) -> Iterable[str]:
    if (state := runner.own_recovery(error)) is not None:
        return state
    if run.lease.lost_on:
        return [lost_lock_message(run.lease.lost_on)]
    return Recovery(run, partial(Runner, run, is_recovery=True)).recover(runner, error)


def _what_has_failed(runner: Runner, error: StepError) -> str:
    names = " and ".join(dict.fromkeys(each.host for each in error.problems))
    if error.step.action is Action.VISIT:
        return runner.visit_failure.format(names)
    if error.step.action is Action.RETURN:
        return SESSION_LOST
    if error.step.action is Action.PLAN:
        return "The run has stopped, because its plan has changed."
    # The watch keeps a release if it has no evidence against it, as in an outage.
    if error.step.action.has(Trait.WATCHES) and error.problems[0].stays:
        return f"The watch failed on {names}."
    return FAILURES.get(error.step.action, "The release failed on {}.").format(names)


def _log_of(run: Run, error: StepError) -> str:
    if error.step.action in (Action.VISIT, Action.RETURN):
        return f"`session-cluster logs`, and nginx's in {dirname(run.paths.error_log)}"
    return f"`journalctl -u {'nginx' if error.step.action is Action.ROUTE else run.paths.unit}`"


def _print_changed_plan(run: Run, runner: Runner) -> None:
    """Print the plan again if it has changed; raises RefusedError if that needs a confirmation."""
    announced, _ = _planned(run, StateStage.Prepare).get()
    has_new_waits = not runner.planning.announced_waits <= announced.planning.announced_waits
    if has_waited(run) or (runner.plan.outline == announced.plan.outline and not has_new_waits):
        return
    logger.warning("The hosts have changed since the plan was made. The rollout's new plan:")
    _print_plan(run, runner)
    has_new_losses = not runner.plan.losses.keys() <= announced.plan.losses.keys()
    if (has_new_waits or has_new_losses) and run.inventory.state.should_check_for_changes():
        harm = "end sessions" if has_new_losses else "make visitors wait for a restart"
        raise RefusedError(
            f"This plan may {harm}, which you have not confirmed. No JVM was restarted. Run the "
            "command again."
        )


def _explain_and_recover(run: Run, runner: Runner, error: StepError) -> str:
    first, what = error.problems[0], _what_has_failed(runner, error)
    run.failure = Failure(first.host, what, first.reason)
    is_check = error.step.action.has(Trait.HEALTH_CHECK) and not run.lease.lost_on
    reason = f"health check failed: {first.reason}" if is_check else first.reason
    if causes := outside_causes(run, error):
        what, reason = f"{'. '.join(causes)}.", f"The step failed on {first.host}: {first.reason}"
        run.failure = Failure(first.host, what, f"{causes[0]} ({first.reason})")
    state = "\n".join(_recover(run, runner, error))
    # Test sessions were created before the rollout. Check them now, so that the final output shows
    # whether sessions survived the recovery.
    runner.checks.returning.finish()
    advice = f"{state} Read the log: {_log_of(run, error)} on {first.host}."
    return "\n".join([what, *(f"    {line}" for line in (reason, *first.lines)), advice])


def _roll_out(run: Run, runner: Runner) -> None:
    """Execute the rollout. If a step fails, try to recover the site, then raise RefusedError."""
    if runner.plan.refusal:
        raise RefusedError(runner.plan.refusal)
    _print_changed_plan(run, runner)
    try:
        with fresh_caches(run) if run.command.rolls_back else nullcontext():
            runner.roll_out()
    except StepError as error:
        raise RefusedError(_explain_and_recover(run, runner, error)) from None
    record_of(run).is_loss_planned = run.command.rolls_back and runner.plan.risks_sessions
    if run.command.installs_jar and losses_by_replacement(run.cluster, run.first_facts):
        record_of(run).note_uncounted_loss("all app servers are new")
    if not runner.start_pages:
        record_start_pages(start_pages_of(run), runner.progress)


@cache
def _rollout_of(run: Run, runner: Runner) -> Once[None]:
    return Once(partial(_roll_out, run, runner))


def _join(state: State, host: Host, run: Run) -> bool:
    runner, changed = _planned(run, run.stage).get()
    try:
        _rollout_of(run, runner).get()
    except RefusedError as error:
        # Every host's step receives the error. Report it only once, preferably on the failed host.
        failed = [each for each in changed if run.failure and each.name == run.failure.host]
        return host.name != (failed or changed)[0].name or refuse(state, host, str(error))
    return True


@step(ROLLOUT_STEP)
def roll_out(run: Run, member: Member) -> Commands:
    """Run the rollout. The first affected host starts it, and the rest wait for the result."""
    if member in _planned(run, run.stage).get()[1]:
        yield FunctionCommand(_join, (run,), {})


def apply(run: Run, member: Member) -> None:
    roll_out(run, member)
    if member == run.members[0]:
        run.at_begin.append(partial(spawn, preload_visitors))
    # If the preflight checks will refuse the run, a printed plan would only mislead the user.
    if member == run.members[0] and not preflight_refusal(run):
        announce(run)
