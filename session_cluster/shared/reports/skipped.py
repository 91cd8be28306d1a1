"""Lists the checks that a run has skipped, so that its success doesn't seem to prove more."""

from collections.abc import Iterator

from session_cluster.shared.run.record import SkippedCheck
from session_cluster.shared.run.run import Run


def skipped_checks(run: Run) -> list[SkippedCheck]:
    record = run.record
    gaps = (
        SkippedCheck("", "returning visitor", reason) for reason in record.returning.gaps.values()
    )
    return list(dict.fromkeys([*record.skipped_checks, *gaps, *_turned_off(run)]))


def _turned_off(run: Run) -> Iterator[SkippedCheck]:
    """Yield the checks that the settings have turned off, if they would have applied."""
    settings, accepted = run.settings, run.record.releases
    for host in sorted(run.cluster.without):
        yield SkippedCheck(host, "all checks", "the host is listed in `without`")
    replaced = [facts for facts in run.first_facts.values() if facts.release]
    if not (accepted and replaced):
        return
    if run.command.installs_jar and not settings.watch_seconds:
        yield SkippedCheck("", "watch", "watch_seconds is 0")
    keeps_redis = accepted[0].profile.in_redis and any(each.profile.in_redis for each in replaced)
    if run.command.changes_revision and keeps_redis and not settings.rehearsal_sessions:
        yield SkippedCheck("", "rehearsal", "rehearsal_sessions is 0")
