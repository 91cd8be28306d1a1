"""After a failed rollout: returns to a state that serves visitors, and says what is true now."""

from collections.abc import Iterator
from contextlib import nullcontext
from dataclasses import replace

from roles.engine.steps.changes import lost_lock
from session_cluster.cluster.journey import proves_sessions
from session_cluster.migrations.comparison import changes_of
from session_cluster.migrations.log import FAILED, RAN, UNFINISHED
from session_cluster.migrations.wording import names
from session_cluster.reports.record import record_of
from session_cluster.rollout.observing import reason_to_stay, recovery_goal
from session_cluster.rollout.runner import Runner, StepError, read_again
from session_cluster.run.run import Run
from session_cluster.visits.in_redis import fresh_caches


def _has_migrated(run: Run) -> bool:
    """Return whether the database may differ from what the previous release knows."""
    record = record_of(run)
    return bool(record.started and (changes_of(run).method or record.migrations))


def _restore(run: Run, goes_back: bool, stays: str | None) -> str:
    """Carry out a recovery, and describe its result; raises StepError."""
    read_again(run)
    goal = recovery_goal(run, goes_back and not stays)
    if stays and changes_of(run).method == "breaking":
        goal = replace(goal, draining="move")
    try:
        Runner(run, goal, is_recovery=True).carry_out()
    except StepError as error:
        if not (goal.revisions and _has_migrated(run) and error.step.action in ("start", "check")):
            raise
        reason = f"the previous one fails with the migrated database ({error.problems[0].reason})"
        return _restore(run, False, reason)
    if goal.revisions:
        return f"Rolled back: {', '.join(goal.revisions)}."
    if stays:
        return f"The release stays, because {stays}."
    active = (f"{m.name}: {run.facts(m).release or 'none'}" for m in run.cluster.app)
    return f"Active releases: {', '.join(active)}."


def _migrations(run: Run) -> Iterator[str]:
    found = record_of(run).migrations
    for (host, name), outcome in found.items():
        yield f"Migration {name} on {host}: {outcome}."
    if not found:
        yield "The log shows no migration; Flyway and Liquibase report them at level INFO."
    if RAN in found.values():
        yield "The database keeps these changes: neither this run nor a rollback undoes them."
    if {FAILED, UNFINISHED} & set(found.values()):
        yield "Check the database: its history table or its lock may need a repair."


def _try_releases(run: Run) -> Iterator[str]:
    """Run the journey on each server, and take those that fail out of rotation if others pass."""
    read_again(run)
    runner = Runner(run, recovery_goal(run, goes_back=False), is_recovery=True)
    active = [s for server in runner.site.servers for s in server.slots if s.state == "active"]
    errors = {slot.server: runner.checks.failed_journey(slot) for slot in active}
    limit = "" if proves_sessions(run.settings.journey) else ", which may not use the database"
    for server, error in errors.items():
        result = f"fails the journey now: {error}" if error else f"passes the journey{limit}"
        yield f"Release {run.facts(run.cluster.member(server)).release} on {server} {result}."
    failing = frozenset(server for server, error in errors.items() if error)
    if failing and failing < errors.keys():
        Runner(run, replace(runner.goal, failing=failing), is_recovery=True).carry_out()
        yield f"No new visitors go to {', '.join(sorted(failing))} until the next run."
    has_run = RAN in record_of(run).migrations.values()
    unchanged = ", with the migrations that ran unchanged" * has_run
    if failing:
        yield (
            f"Visitors get errors. Deploy a release that works with this database{unchanged}, or "
            "restore the database from your backup."
        )
    else:
        yield f"Fix the release and deploy it{unchanged}."


def recover(run: Run, error: StepError) -> Iterator[str]:
    """Return to a state that serves visitors, and describe it."""
    if run.lease.lost_on:
        yield lost_lock(run.lease.lost_on)
        return
    action, stays, changes = error.step.action, error.problems[0].stays, changes_of(run)
    goes_back = action == "watch" or (
        action != "route" and run.settings.rollback_on_failure == "fleet"
    )
    has_cut_over = bool(record_of(run).releases)
    if has_cut_over:
        stays = stays or reason_to_stay(run)
    try:
        with fresh_caches(run) if record_of(run).started else nullcontext():
            yield _restore(run, goes_back, stays)
        if _has_migrated(run):
            yield from _migrations(run)
            yield from _try_releases(run)
        elif changes.left:
            yield (
                f"That release may fail because of {names(changes.left)}, which the database "
                "keeps. Deploy a fix on top of the current release instead."
            )
    except StepError as again:
        problem = again.problems[0]
        yield f"The recovery stopped at {problem.host} ({problem.reason}): see the status."
