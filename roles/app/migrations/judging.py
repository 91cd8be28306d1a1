"""Judge what a release's migrations do to the release that is running."""

from collections.abc import Sequence

from roles.app.migrations.migration import Judgement, Migration


def judge(migrations: Sequence[Migration], earlier: Sequence[Migration] = ()) -> list[Judgement]:
    """Judge the pending migrations of one release, in the order in which they run."""
    if not migrations:
        return []
    # sqlglot is slow to import.
    from roles.app.migrations.batch import Batch
    from roles.app.migrations.history import History
    from roles.app.migrations.rules import apply_script

    batch = Batch(History(earlier))
    for number, migration in enumerate(migrations):
        batch.current = number
        if migration.is_opaque:
            batch.report("unknown", "can't be read from the JAR")
        elif not migration.text:
            batch.report("unknown", "is code")
        else:
            apply_script(batch, migration.text, migration.vendor)
        if migration.is_baseline:
            batch.doubt_new()
    return [
        Judgement(each, *verdict)
        for each, verdict in zip(migrations, batch.verdicts(len(migrations)), strict=True)
    ]
