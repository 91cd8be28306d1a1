"""The steps that create test sessions before a change, and check afterwards that no session ended.

The test sessions belong to the returning visitors. This module makes only their final check. The
checks during the rollout of a release are in session_cluster/rollout/returning/.
"""

from typing import TYPE_CHECKING

from pyinfra.api import FunctionCommand
from pyinfra.api.state import StateStage
from tenacity import Retrying, retry_if_result, stop_after_delay, wait_fixed

from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, refuse, step
from roles.engine.steps.run import Failure
from roles.redis.steps import planned_changes
from session_cluster.commands.deploy.outage_check import outage_during
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.outside_losses import planned_evictions
from session_cluster.rollout.plan.model import IN_REDIS, Plan
from session_cluster.shared.reports.harm import unplanned_harm
from session_cluster.shared.reports.measuring import expired_requests, losses_so_far
from session_cluster.shared.run.redis_history import EVICTED, ObservedRedis
from session_cluster.shared.run.run import Run

if TYPE_CHECKING:
    from session_cluster.rollout.returning.survival_check import SurvivalCheck

SESSION_LOST = "A returning visitor has lost its session."
CHANGES_STAY = (
    "The run's changes stay. See `session-cluster status`, and the app's log: "
    "`session-cluster logs`."
)
# How long Redis may be silent at the end of a run, for example during a failover.
FAILOVER_SECONDS = 10


def _survival_check(run: Run) -> "SurvivalCheck":
    # Imported here because the HTTP client loads slowly, and a no-op deploy doesn't need it.
    from session_cluster.rollout.returning.survival_check import survival_check_of

    return survival_check_of(run)


def create_test_sessions(run: Run) -> None:
    """Create the test sessions before a change other than a rollout, such as a Redis restart."""
    _survival_check(run).arrive(Observer(run).site(), Plan())
    run.redis_history.expect_restart()


def require_sessions(run: Run) -> None:
    """Check Redis, the test sessions and the real ones a last time; raises RefusedError."""
    losses, history = _survival_check(run).finish(), run.redis_history
    history.read_after_restart()
    if failure := _failure_of_redis(run):
        what, advice = failure
        run.failure = Failure(run.members[0].name, what, what)
        raise RefusedError(f"{what}. {advice}")
    if losses:
        run.failure = Failure(losses[0].host, SESSION_LOST, losses[0].reason)
        causes = (f"{each} during the run." for each in history.losses)
        advice = (
            "Real visitors have probably lost theirs too. The run's changes stay. Read the app's "
            "log: `session-cluster logs`."
        )
        reasons = (f"    {each.reason}" for each in losses)
        raise RefusedError("\n".join([SESSION_LOST, *reasons, *causes, advice]))
    if harm := _unplanned_harm(run) or _expired_wait(run):
        run.failure = Failure(run.members[0].name, harm, harm.rstrip("."))
        raise RefusedError(f"{harm} {CHANGES_STAY}")


def _require_no_outage(run: Run) -> None:
    if lines := outage_during(run):
        what, *pages = lines
        run.failure = Failure(run.members[0].name, what, what.rstrip("."))
        raise RefusedError("\n".join([what, *(f"    {each}" for each in pages), CHANGES_STAY]))


def _unplanned_harm(run: Run) -> str:
    record = run.record
    has_redis_kept = IN_REDIS in record.returning.survived
    return unplanned_harm(losses_so_far(run), record.is_loss_planned, has_redis_kept)


def _expired_wait(run: Run) -> str:
    count = expired_requests(run)
    return f"{count} requests have failed after waiting for a migration." if count else ""


def _failure_of_redis(run: Run) -> tuple[str, str] | None:
    """Return what Redis does wrong, and the advice; None if visitors don't suffer from it."""
    for redis in run.redis_history.observed:
        if redis.outage and _is_needed(run, redis) and _stays_down(run, redis):
            return redis.outage, (
                "Visitors whose sessions are in Redis get errors. The run's changes stay. See "
                "`session-cluster status`."
            )
    if reason := run.record.stopped_move:
        return "The sessions have not all moved into Redis", (
            f"{reason}. Until then, the old JVM serves the others, and new visitors use Redis."
        )
    return None


def _is_needed(run: Run, redis: ObservedRedis) -> bool:
    """A swap away from a Redis that was down all along has done what it could."""
    Observer(run).read_again()
    slots = (slot for server in run.cluster.app for slot in run.facts(server).slots)
    using = [slot for slot in slots if redis.holds(slot.session_store)]
    return any(slot.state == "active" or redis.last_answer for slot in using)


def _stays_down(run: Run, redis: ObservedRedis) -> bool:
    def is_down() -> bool:
        run.redis_history.read()
        return bool(redis.outage)

    return Retrying(
        retry=retry_if_result(bool),
        stop=stop_after_delay(FAILOVER_SECONDS),
        wait=wait_fixed(1),
        retry_error_callback=lambda _: True,
    )(is_down)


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
            _survival_check(run).tolerate_loss_in_redis()
        if changes and any(planned_evictions(run)):
            run.redis_history.expect_loss(EVICTED)
    yield from ()


@step("Check that the test sessions have survived")
def finish(run: Run, member: Member) -> Commands:
    if _is_executing_on_first_host(run, member):
        try:
            require_sessions(run)
            run.record.has_final_facts = True
            _require_no_outage(run)
        except RefusedError as error:
            yield FunctionCommand(refuse, (str(error),), {})
