"""The result of the last backup, which the hosts remember."""

from dataclasses import dataclass

from roles.engine.facts import number, text


@dataclass(frozen=True)
class BackupFacts:
    """The Unix time of the last backup, and the error if the last attempt or its test failed."""

    backup_time: int = number(0)
    backup_error: str | None = text()
