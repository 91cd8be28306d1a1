"""Renders the output of the `status` command as a table."""

from collections.abc import Sequence

from rich.table import Table

from roles.app.versions import with_version
from session_cluster.commands.status.rows import StatusRow

HEADINGS = (
    *("host", "role", "release", "also installed", "profile"),
    *("health", "in rotation", "sessions", "drift"),
)


def status_table(rows: Sequence[StatusRow]) -> Table:
    table = Table(*HEADINGS)
    for row in rows:
        others = [release for release in row.installed if release != row.release]
        rotation = {True: "yes", False: "no", None: ""}[row.in_rotation]
        table.add_row(
            row.host,
            row.role,
            with_version(row.release or "", row.versions),
            "\n".join(with_version(release, row.versions) for release in others),
            row.profile or "",
            _health(row),
            rotation,
            _sessions(row),
            "" if row.drift is None else "\n".join(row.drift) or "none",
            style="red" if row.drift is None or row.drift or rotation == "no" else None,
        )
    return table


def _sessions(row: StatusRow) -> str:
    """Return the text of the "sessions" column.

    If the previous JVM is draining and still holds sessions, each JVM gets a separate count.
    """
    for slot in row.slots:
        if slot.state == "draining" and slot.sessions and not slot.is_shared:
            active = [] if row.sessions is None else [f"{row.sessions} active"]
            return "\n".join([*active, f"{slot.sessions} draining"])
    return "" if row.sessions is None else str(row.sessions)


def _health(row: StatusRow) -> str:
    lines = [row.health]
    if row.is_blocked:
        lines.append("this machine can't connect")
    if row.has_virtual_ip:
        lines.append("has the virtual address")
    if row.certificate_days is not None:
        days = "1 day" if row.certificate_days == 1 else f"{row.certificate_days} days"
        lines.append(f"certificate: {days}")
    for slot in row.slots:
        if slot.release:
            lines.append(f"{slot.name}: {slot.state}, {with_version(slot.release, row.versions)}")
        if slot.state == "draining" and row.previous_until:
            lines.append(f"  linger until {row.previous_until[:19].replace('T', ' ')} UTC")
        if slot.state == "draining" and row.previous_stays:
            lines.append(f"  keeps its release, because {row.previous_stays}")
        if slot.sessions_lost:
            lines.append(f"{slot.name}: sessions lost: {slot.sessions_lost}")
    return "\n".join(lines)
