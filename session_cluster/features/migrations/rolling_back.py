"""Lets a rollback cross a breaking migration only if the old release is shown to work."""

from collections.abc import Iterator
from dataclasses import replace

from session_cluster.features.migrations.comparison import changes_of
from session_cluster.features.migrations.wording import WAYS_FORWARD
from session_cluster.rollout.goals import goal_of, reason_to_stay
from session_cluster.shared.cluster.accepting import difference_id
from session_cluster.shared.cluster.harms import Harm
from session_cluster.shared.run.run import Run


def migration_harms(run: Run) -> Iterator[Harm]:
    """Yield a harm if the journey can't show that the old release works."""
    if not (crossed := changes_of(run).crossed):
        return
    # The automatic rollback asks the same question.
    if reason := reason_to_stay(run.settings, replace(goal_of(run), migrates="breaking")):
        yield Harm(
            f"The database keeps changes that may break {run.decision.release}: "
            f"{', '.join(crossed)}. But {reason}. {WAYS_FORWARD} If that release may work as it "
            'is, set a journey that uses the changed tables, with "shows" or "gives" in its last '
            "step: the rollback then tries it first.",
            _harm_id(run),
        )


def require_telling_journey(run: Run) -> None:
    """Keep the health checks from falling back on a stored journey that checks no content."""
    if not changes_of(run).crossed or _harm_id(run) in run.settings.accepted_differences:
        return
    revision, journeys = run.decision.revision, run.journeys
    if any(journeys.may_have_wrong_journey(server, revision) for server in run.cluster.app):
        journeys.use_configured_journey(revision)


def _harm_id(run: Run) -> str:
    return difference_id("rollback over a migration", *changes_of(run).crossed)
