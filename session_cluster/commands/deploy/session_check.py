"""The steps that create test sessions before a change, and check afterwards that they survived.

The sessions belong to the returning visitors. This module makes only their final check. The checks
during the rollout of a release are in session_cluster/rollout/returning/.
"""

from typing import TYPE_CHECKING

from pyinfra.api import FunctionCommand
from pyinfra.api.state import StateStage

from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, refuse, step
from roles.engine.steps.run import Failure
from roles.redis.steps import planned_changes
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.plan.model import Plan
from session_cluster.shared.run.run import Run

if TYPE_CHECKING:
    from session_cluster.rollout.returning.visitors import ReturningVisitors

SESSION_LOST = "A returning visitor has lost its session."


def _visitors_of(run: Run) -> "ReturningVisitors":
    # Imported here because the HTTP client loads slowly, and a no-op deploy doesn't need it.
    from session_cluster.rollout.returning.visitors import returning_visitors_of

    return returning_visitors_of(run)


def create_test_sessions(run: Run) -> None:
    """Create the test sessions before a change other than a rollout, such as a Redis restart."""
    _visitors_of(run).arrive(Observer(run).site(), Plan())


def require_sessions(run: Run) -> None:
    """Check the test sessions a last time, and raise RefusedError if one was unexpectedly lost."""
    if losses := _visitors_of(run).finish():
        run.failure = Failure(losses[0].host, SESSION_LOST, losses[0].reason)
        advice = (
            "Real visitors have probably lost theirs too. The run's changes stay. Read the app's "
            "log: `session-cluster logs`."
        )
        raise RefusedError("\n".join([SESSION_LOST, *(f"    {e.reason}" for e in losses), advice]))


def _is_executing_on_first_host(run: Run, member: Member) -> bool:
    return member == run.members[0] and run.stage == StateStage.Execute


@step("Get a test session before Redis changes")
def begin_before_redis(run: Run, member: Member) -> Commands:
    if _is_executing_on_first_host(run, member):
        # Create test sessions before any change to Redis, even a change without a restart, because
        # a changed ACL can also make sessions unreachable.
        changes = planned_changes(run.redis) if run.command.installs_jar else []
        if changes or run.command.renews_passwords:
            create_test_sessions(run)
        if any(restart and restart.starts_empty for restart in changes):
            _visitors_of(run).tolerate_loss_in_redis()
    yield from ()


@step("Check that the test sessions have survived")
def finish(run: Run, member: Member) -> Commands:
    if _is_executing_on_first_host(run, member):
        try:
            require_sessions(run)
        except RefusedError as error:
            yield FunctionCommand(refuse, (str(error),), {})
