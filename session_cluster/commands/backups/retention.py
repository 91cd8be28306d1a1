"""Finds a site's backups in backup_folder, and removes the old ones."""

from collections.abc import Iterable, Iterator
from pathlib import Path

from roles.engine.errors import RefusedError
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.cluster.settings import Settings

# The time in a backup's name; another app's name may begin with this one's.
TAKEN = f"{'[0-9]' * 8}T{'[0-9]' * 6}Z"


def _files_of_app(settings: Settings) -> list[Path]:
    return sorted(Path(settings.backup_folder).glob(f"{settings.app_name}-{TAKEN}.tar*"))


def backup_files(settings: Settings, all_facts: Iterable[object]) -> list[Path]:
    """Return the backups that a site's hosts know of, the oldest first.

    Another site of the same app, such as staging, may use the same folder and file names.
    """
    names = {name for each in all_facts if isinstance(each, HostFacts) for name in each.backups}
    return [file for file in _files_of_app(settings) if file.name in names]


def remove_old(settings: Settings, all_facts: Iterable[object], new: Path) -> Iterator[str]:
    """Apply keep_backups, and yield what it did; raises RefusedError if an old backup stays."""
    if not settings.keep_backups:
        return
    own = [*(each for each in backup_files(settings, all_facts) if each != new), new]
    old, reasons = own[: -settings.keep_backups], dict[Path, str | None]()
    for each in old:
        try:
            each.unlink()
        except OSError as error:
            reasons[each] = error.strerror
    left = _files_of_app(settings)
    if stuck := [each for each in old if each in left]:
        raise RefusedError(
            f"But keep_backups can't remove {len(stuck)} of {len(old)} old backups, such as "
            f"{stuck[0]} ({reasons.get(stuck[0])}): delete them yourself."
        )
    if old:
        yield f"Old backups removed: {len(old)}."
    if unknown := [each for each in left if each not in own]:
        yield (
            f"Other backups that stay: {len(unknown)}, the oldest {unknown[0].name}. The hosts "
            "don't know them, so they are another site's, or from before a host was replaced: "
            "delete those that you don't need."
        )
