"""Rates each status row as ok, warning or critical.

roles/agent/health/judging.py detects the hosts' problems.
"""

from collections.abc import Sequence
from dataclasses import replace
from datetime import UTC, datetime

from roles.agent.health.judging import Health
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from session_cluster.commands.backups.stored import hosts_to_back_up
from session_cluster.commands.status.remedies import has_live_run, is_stopped, remedy_for
from session_cluster.commands.status.rows import Found, StatusRow
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import HostFacts, role_health


def health_of_row(cluster: Cluster, row: StatusRow, found: Found) -> Health:
    return role_health(cluster, cluster.member(row.host), row.role, found[row.host])


def _main_role(cluster: Cluster, member: Member) -> str:
    return "app" if member in cluster.app else cluster.roles(member)[0]


def _warnings(facts: HostFacts | RefusedError) -> list[str]:
    if isinstance(facts, RefusedError):
        return []
    is_unwatched = facts.unwatched_since and not has_live_run(facts)
    unwatched = "its last deploy was interrupted, perhaps before the watch: deploy again"
    return [*facts.warnings, *([unwatched] if is_unwatched else [])]


def backup_warning(cluster: Cluster, found: Found, is_scheduled: bool) -> str | None:
    """Return a warning if the last backup failed, is overdue or is untested.

    Each host in a backup records the backup's time and result. A host may have missed the latest
    backup, so this function uses the newest record among the hosts. A site without any record
    is asked for a backup only if one `is_scheduled` on this machine.
    """
    all_facts = [found[member.name] for member in hosts_to_back_up(cluster)]
    read = [each for each in all_facts if isinstance(each, HostFacts)]
    newest = max(read, key=lambda each: each.backup_time, default=None)
    if not newest or not (newest.makes_backups or is_scheduled):
        return None
    if newest.backup_error:
        return f"the last backup failed: {newest.backup_error}"
    hours = (datetime.now(UTC).timestamp() - newest.backup_time) / 3600
    if not cluster.settings.backup_max_hours or hours <= cluster.settings.backup_max_hours:
        return "the last backup was not restored as a test" if newest.backup_untested else None
    return f"the last backup is {hours:.0f} hours old" if newest.backup_time else "no backup yet"


def _unfinished_step(cluster: Cluster, row: StatusRow, found: Found) -> str | None:
    """Describe a run's step during which a server is out of rotation, but serves its visitors."""
    facts, address = found[row.host], cluster.member(row.host).url_address
    if row.role != "app" or not isinstance(facts, HostFacts):
        return None
    lbs = (each for lb in cluster.lb if isinstance(each := found[lb.name], HostFacts))
    backends = (each for lb in lbs for each in lb.backends if each.host == address)
    old = facts.slot("draining")
    for backend in (each for each in backends if each.state == "active"):
        # If the run has died, the hold service passes the requests on as soon as the app is ready.
        if backend.held_by:
            return "a run has taken it out of rotation for a restart, and has not finished"
        if old.listens and backend.id == old.id:
            return "its previous JVM still gets all visitors, because a run has not finished"
    return None


def _rotation_problem(cluster: Cluster, row: StatusRow, found: Found) -> str | None:
    if row.in_rotation is not False:
        return None
    return _unfinished_step(cluster, row, found) or "it is out of rotation"


def _is_down(cluster: Cluster, role: str, rows: Sequence[StatusRow], found: Found) -> bool:
    """Return whether too few hosts of a role are left to serve visitors."""
    serving = [
        row
        for row in rows
        if row.role == role
        and not health_of_row(cluster, row, found).outage
        and row.has_virtual_ip is not False
        and (row.in_rotation is not False or _unfinished_step(cluster, row, found))
    ]
    read = [each for each in found.values() if isinstance(each, HostFacts)]
    if role == "redis" and not any(each.redis_accepts_writes for each in read):
        return True
    return len(serving) < (cluster.redis_group.majority if role == "redis" else 1)


def with_states(
    cluster: Cluster, rows: Sequence[StatusRow], found: Found, backup: str | None = None
) -> list[StatusRow]:
    """Return the rows with `problems` and `state` filled in.

    A row with problems is critical if a certificate has expired, or if too few hosts of the row's
    role are left to serve visitors. Other problems are warnings, as is the `backup` warning.
    """
    is_any_stopped = any(
        is_stopped(role, facts)
        for member in cluster.members
        if isinstance(facts := found[member.name], HostFacts)
        for role in cluster.roles(member)
    )

    def judge(row: StatusRow) -> StatusRow:
        member, facts = cluster.member(row.host), found[row.host]
        if row.role not in cluster.roles(member):
            return row
        lacks_archive = row.role == "app" and isinstance(facts, HostFacts) and facts.wants_archive
        health = health_of_row(cluster, row, found)
        candidates = (
            *health.problems,
            _rotation_problem(cluster, row, found),
            *(row.drift or ()),
            *(_warnings(facts) if row.role == _main_role(cluster, member) else ()),
            "its Java has no class archive: patch or deploy" if lacks_archive else None,
            backup if [member] == hosts_to_back_up(cluster)[:1] else None,
        )
        is_down = _is_down(cluster, row.role, rows, found)
        problems = list(dict.fromkeys(filter(None, candidates)))
        has_expired = (row.certificate_days or 0) < 0
        is_critical = has_expired or is_down
        if is_down and not problems and row.role == "redis":
            problems = ["no Redis accepts writes"]
        if row.health in ("well", "ready", "answers", "leads") and health.symptoms:
            row = replace(row, health="unhealthy")
        state = "critical" if is_critical else "warning"
        if problems and isinstance(facts, HostFacts):
            remedy = remedy_for(row.role, facts, health, row.in_rotation is False, is_any_stopped)
            row = replace(row, remedy=remedy)
        return replace(row, state=state if problems else "ok", problems=problems)

    return list(map(judge, rows))


def problem_lines(
    cluster: Cluster, rows: Sequence[StatusRow], found: Found, backup: str | None = None
) -> dict[str, str]:
    """Return the lines below the table, each with its colour: all problems other than drift."""
    lines = {f"Backups: {backup}": "yellow"} if backup else {}
    for row in rows:
        facts = found[row.host]
        if isinstance(facts, RefusedError):
            # The command ends with this error.
            continue
        # A host whose role is unused has no `problems`, but may have symptoms and warnings.
        symptoms = [each.sentence for each in health_of_row(cluster, row, found).symptoms]
        for problem in (*symptoms, *row.problems, *facts.warnings):
            if problem != backup and problem not in (row.drift or ()):
                lines[f"{row.host}: {problem}"] = "red" if problem in symptoms else "yellow"
    return lines
