"""Rates each pending migration as compatible, unknown or breaking for the running release."""

from collections.abc import Sequence
from contextlib import nullcontext

from session_cluster.features.migrations.analysis.migration import RISKS, Judgement, Migration


def judge(
    migrations: Sequence[Migration],
    earlier: Sequence[Migration] = (),
    repeated: Sequence[Migration] = (),
) -> list[Judgement]:
    """Rate the risk of one release's pending migrations, in the order in which they run.

    `earlier` are the migrations that have already been applied. `repeated` are the pending
    migrations that were applied before, and will run again because their text has changed.
    """
    if not migrations:
        return []
    worst = [Judgement(each, "compatible") for each in migrations]
    # An app may have one folder of migrations per database, such as h2 and mysql. Each folder is a
    # variant. Rate the variants separately, so that a table or a column default in the h2
    # migrations can't hide a risk in the mysql migrations.
    variants = sorted({each.variant for each in (*earlier, *migrations) if each.variant})
    for variant in variants or [""]:
        own = {n: each for n, each in enumerate(migrations) if each.variant in ("", variant)}
        history = [each for each in earlier if each.variant in ("", variant)]
        judgements = _judge_together(list(own.values()), history, repeated)
        for number, judgement in zip(own, judgements, strict=True):
            if RISKS.index(judgement.risk) > RISKS.index(worst[number].risk):
                worst[number] = judgement
    return worst


def _judge_together(
    migrations: Sequence[Migration], earlier: Sequence[Migration], repeated: Sequence[Migration]
) -> list[Judgement]:
    # Import these modules only when needed, because they load sqlglot, which is slow to import.
    from session_cluster.features.migrations.analysis.batch import Batch
    from session_cluster.features.migrations.analysis.history import MigrationHistory
    from session_cluster.features.migrations.analysis.rules import apply_script

    batch = Batch(MigrationHistory(earlier, repeated))
    for number, migration in enumerate(migrations):
        batch.current = number
        if migration.unclear:
            batch.report("unknown", migration.unclear)
        if migration.is_opaque:
            batch.report("unknown", "can't be read from the JAR")
        elif not migration.text:
            batch.report("unknown", "is Java code, which the kit can't analyse")
        else:
            is_conditional = migration.may_be_skipped or migration.is_baseline
            with batch.conditionally() if is_conditional else nullcontext():
                apply_script(batch, migration)
        if migration.is_baseline:
            batch.forget_new_objects()
    return [
        Judgement(each, *verdict)
        for each, verdict in zip(migrations, batch.verdicts(len(migrations)), strict=True)
    ]
