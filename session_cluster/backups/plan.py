"""Decides which hosts a backup covers, which files are old, and whether one is overdue."""

from collections.abc import Iterable
from datetime import datetime
from pathlib import Path

from roles.engine.member import Member
from session_cluster.cluster.cluster import Cluster
from session_cluster.cluster.facts import HostFacts
from session_cluster.cluster.settings import Settings


def backed_up(cluster: Cluster) -> list[Member]:
    """Return the hosts with data that belongs in a backup."""
    redis = cluster.redis if cluster.settings.session_profile == "clustered" else ()
    return list(dict.fromkeys([*redis, *(cluster.lb if cluster.settings.uses_tls else ())]))


def backup_files(settings: Settings, all_facts: Iterable[object]) -> list[Path]:
    """Return the backups that a site's hosts know of, the oldest first.

    Another site of the same app, such as staging, may use the same folder and file names.
    """
    names = {name for each in all_facts if isinstance(each, HostFacts) for name in each.backups}
    files = Path(settings.backup_folder).expanduser().glob(f"{settings.app_name}-*.tar*")
    return sorted(file for file in files if file.name in names)


def backup_problem(settings: Settings, facts: HostFacts, now: datetime) -> str | None:
    if facts.backup_error:
        return f"the last backup failed: {facts.backup_error}"
    hours = (now.timestamp() - facts.backup_time) / 3600
    if not settings.backup_max_hours or hours <= settings.backup_max_hours:
        return "the last backup was not restored as a test" if facts.backup_untested else None
    return f"the last backup is {hours:.0f} hours old" if facts.backup_time else "no backup yet"
