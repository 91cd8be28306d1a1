"""Describes database migrations for the plan that the user sees before a rollout."""

from collections.abc import Iterator, Sequence

from roles.engine.member import Member
from session_cluster.features.migrations.analysis.migration import Judgement
from session_cluster.features.migrations.comparison import Changes, changes_of
from session_cluster.shared.output.plan import names
from session_cluster.shared.run.run import Run

MARKS = {
    "breaking": "the running release may not survive it",
    "unknown": "the kit can't judge it",
}
METHODS = {
    "compatible": (
        "The running release keeps its visitors, if it still passes the journey afterwards."
    ),
    "breaking": (
        "Holds all requests, and stops the running release everywhere before the new one migrates."
    ),
}
WAYS_FORWARD = (
    "Deploy a fix on top of the current release, or restore the database from your "
    "backup before the rollback."
)


def _new(judgements: Sequence[Judgement]) -> Iterator[str]:
    if harmless := [each.migration for each in judgements if each.risk == "compatible"]:
        yield f"New migrations, compatible with the running release: {names(harmless)}."
    for each in judgements:
        if each.risk != "compatible":
            yield f"New migration {each.migration.name}: {MARKS[each.risk]} ({each.reason})."


def planned(changes: Changes, introduction: str = "") -> Iterator[str]:
    """Yield sentences that describe the changes to the migrations and how they are rolled out.

    `introduction` is put in front of the sentence about the rollout.
    """
    yield from _new(changes.new)
    if changes.edited:
        yield (
            f"Edited after it was applied: {names(changes.edited)}. The release will probably "
            "refuse to start: restore the old text, and put the change into a new migration."
        )
    if changes.left:
        yield (
            f"The database keeps migrations that this release doesn't know: {names(changes.left)}. "
            "It gets visitors only if it passes its health checks with them."
        )
    if changes.drops_schema:
        yield "The app drops its tables in this deploy."
    yield from (*changes.unseen, *changes.doubts)
    if changes.method != changes.judged_method:
        yield f"The setting `migrations` makes this release count as {changes.method}."
    if changes.method:
        yield f"{introduction}{METHODS[changes.method]} A rollback won't undo a migration."


def unplanned_warnings(run: Run, server: Member) -> Iterator[str]:
    if run.facts(server).revision and (unplanned := run.migrations.unplanned(server.name)):
        yield (
            f"the app has migrations that the plan has not judged: {names(unplanned)}. The next "
            "plan knows their location"
        )


def recovery_advice(run: Run) -> Iterator[str]:
    if left := changes_of(run).left:
        yield (
            f"That release may fail because of {names(left)}, which the database keeps. "
            f"{WAYS_FORWARD}"
        )
