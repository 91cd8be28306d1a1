"""Recovers from a failed rollout, and explains the failure to the user."""

from collections.abc import Iterable
from functools import partial
from posixpath import dirname

from roles.engine.steps.changes import lost_lock_message
from roles.engine.steps.run import Failure
from session_cluster.commands.deploy.session_check import SESSION_LOST
from session_cluster.rollout.causes import outside_causes
from session_cluster.rollout.plan.actions import Action, Trait
from session_cluster.rollout.plan.model import StepError
from session_cluster.rollout.recovery import Recovery
from session_cluster.rollout.rollout import Rollout
from session_cluster.shared.run.run import Run

# What a failed step has shown. A setting, the journey or the host may be at fault, and not the
# release.
FAILURES = {
    Action.ROUTE: "nginx failed on {}.",
    Action.PROBE: "The running app does not respond on {}.",
    Action.START: "The app did not become ready on {}.",
    Action.CHECK: "The health checks failed on {}.",
}


def explain_and_recover(run: Run, rollout: Rollout, error: StepError) -> str:
    """Restore a working site; return what has failed, the site's state, and where to look."""
    first, what = error.problems[0], _what_has_failed(rollout, error)
    run.failure = Failure(first.host, what, first.reason)
    is_check = error.step.action.has(Trait.HEALTH_CHECK) and not run.lease.lost_on
    reason = f"health check failed: {first.reason}" if is_check else first.reason
    if causes := outside_causes(run, error):
        what, reason = f"{'. '.join(causes)}.", f"The step failed on {first.host}: {first.reason}"
        run.failure = Failure(first.host, what, f"{causes[0]} ({first.reason})")
    state = "\n".join(_recover(run, rollout, error))
    # Test sessions were created before the rollout. Check them now, so that the final output shows
    # whether sessions survived the recovery.
    rollout.checks.returning.finish()
    advice = f"{state} Read the log of {first.host}: {_log_of(run, error)}."
    return "\n".join([what, *(f"    {line}" for line in (reason, *first.lines)), advice])


def _what_has_failed(rollout: Rollout, error: StepError) -> str:
    names = " and ".join(dict.fromkeys(each.host for each in error.problems))
    if error.step.action is Action.VISIT:
        return rollout.visit_failure.format(names)
    if error.step.action is Action.RETURN:
        return SESSION_LOST
    if error.step.action is Action.PLAN:
        return "The run has stopped, because its plan has changed."
    # The watch keeps a release if it has no evidence against it, as in an outage.
    if error.step.action.has(Trait.WATCHES) and error.problems[0].stays:
        return f"The watch failed on {names}."
    return FAILURES.get(error.step.action, "The release failed on {}.").format(names)


def _recover(run: Run, rollout: Rollout, error: StepError) -> Iterable[str]:
    if (state := rollout.own_recovery(error)) is not None:
        return state
    if run.lease.lost_on:
        return [lost_lock_message(run.lease.lost_on)]
    return Recovery(run, partial(Rollout, run, is_recovery=True)).recover(rollout, error)


def _log_of(run: Run, error: StepError) -> str:
    if error.step.action in (Action.VISIT, Action.RETURN):
        return f"`session-cluster logs`, and nginx's in {dirname(run.paths.error_log)}"
    if error.step.action is Action.ROUTE:
        return "`journalctl -u nginx`"
    return "`session-cluster logs`"
