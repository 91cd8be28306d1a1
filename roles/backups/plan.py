"""Decides which hosts a backup covers, which files are old, and whether one is overdue."""

import re
from datetime import datetime
from pathlib import Path

from roles.cluster import Cluster
from roles.engine.member import Member
from roles.settings import Settings
from roles.survey import HostSurvey


def backed_up(cluster: Cluster) -> list[Member]:
    """Return the hosts with data that belongs in a backup."""
    redis = cluster.redis if cluster.settings.session_profile == "clustered" else ()
    return list(dict.fromkeys([*redis, *(cluster.lb if cluster.settings.uses_tls else ())]))


def backup_files(settings: Settings) -> list[Path]:
    """Return the app's backups, the oldest first; other apps may share the folder."""
    name = re.compile(rf"{settings.app_name}-\d{{8}}T\d{{6}}Z\.tar(\.age)?")
    files = Path(settings.backup_folder).expanduser().glob("*")
    return sorted(file for file in files if name.fullmatch(file.name))


def backup_problem(settings: Settings, survey: HostSurvey, now: datetime) -> str | None:
    if survey.backup_error:
        return f"the last backup failed: {survey.backup_error}"
    hours = (now.timestamp() - survey.backup_time) / 3600
    if not settings.backup_max_hours or hours <= settings.backup_max_hours:
        return None
    return f"the last backup is {hours:.0f} hours old" if survey.backup_time else "no backup yet"
