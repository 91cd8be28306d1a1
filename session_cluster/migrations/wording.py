"""The sentences of the plan about migrations."""

from collections.abc import Iterator, Sequence

from roles.app.migrations.migration import Judgement, Migration
from session_cluster.migrations.comparison import Changes

MOST_NAMES = 10
MARKS = {
    "breaking": "the running release may not survive it",
    "unknown": "the kit can't judge it",
}
METHODS = {
    "compatible": (
        "One server starts first and migrates. The running release then keeps its visitors only "
        "if it still passes the journey."
    ),
    "breaking": (
        "Holds all requests, and stops the running release everywhere before the new one migrates."
    ),
}


def names(migrations: Sequence[Migration]) -> str:
    more = len(migrations) - MOST_NAMES
    return ", ".join(each.name for each in migrations[:MOST_NAMES]) + f" and {more} more" * (
        more > 0
    )


def _new(judgements: Sequence[Judgement]) -> Iterator[str]:
    if harmless := [each.migration for each in judgements if each.risk == "compatible"]:
        yield f"New migrations, compatible with the running release: {names(harmless)}."
    for each in judgements:
        if each.risk != "compatible":
            yield f"New migration {each.migration.name}: {MARKS[each.risk]} ({each.reason})."


def planned(changes: Changes) -> Iterator[str]:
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
    yield from changes.unseen
    if changes.method != changes.judged_method:
        yield f"The setting `migrations` makes this release count as {changes.method}."
    if changes.method:
        yield f"{METHODS[changes.method]} A rollback won't undo a migration."
