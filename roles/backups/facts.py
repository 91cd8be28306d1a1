"""The result of the last backup, which the hosts remember."""

from dataclasses import dataclass

from roles.engine.facts import all_of, flag, number, text


@dataclass(frozen=True)
class BackupFacts:
    """The Unix time of the last backup, and the error if the last attempt failed."""

    backup_time: int = number(0)
    backup_error: str | None = text()
    backup_untested: bool = flag()
    # The file names of this site's backups.
    backups: tuple[str, ...] = all_of("backup")
