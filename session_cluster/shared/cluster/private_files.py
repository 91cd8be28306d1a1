"""Keeps the site's private files out of static_folder, which every visitor can read."""

import filecmp
import re
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path

from roles.engine.errors import RefusedError
from roles.lb.static_files import StaticFolder
from session_cluster.shared.cluster.settings import Settings

PRIVATE = ("app_env_file", "nginx_site", "tls_key", "redis_tls_key", "backup_private_key")
# The app and the front end may both need these.
MAY_BE_PUBLIC = re.compile(
    r"(?i)\.(png|jpe?g|gif|svg|webp|ico|pdf|css|html|[ot]tf|woff2?|crt|pub)$"
)


def refuse_served_secrets(
    settings: Settings, static: StaticFolder, ssh_keys: Iterable[str]
) -> None:
    """Raise RefusedError if the folder has a private file, also as a link or a bundler's copy."""
    private = [
        *((setting, getattr(settings, setting)) for setting in PRIVATE),
        *(
            ("app_files", path)
            for path in settings.app_files.values()
            if not MAY_BE_PUBLIC.search(path)
        ),
        *(("ssh_key", path) for path in ssh_keys),
        ("app_jar", str(settings.jar)),
    ]
    backups = Path(settings.backup_folder).resolve()
    for served in (static.path / name for name in static.names):
        owners = [setting for setting, path in private if path and _is_copy(served, path)]
        if served.resolve().parent == backups:
            owners.append("backup_folder")
        if owners:
            raise RefusedError(
                f"static_folder has {served}, which is the file of {owners[0]} or a copy of it. "
                "Every visitor could download it: move it out of that folder. If an earlier "
                "deploy has published it, change its secrets."
            )


def _is_copy(served: Path, private: str) -> bool:
    with suppress(OSError):
        return filecmp.cmp(served, private, shallow=False) and bool(served.read_bytes().strip())
    return False
