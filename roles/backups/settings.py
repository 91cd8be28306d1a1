"""Settings of backups and restores."""

from typing import Annotated

from pydantic import Field

from roles.configuration.setting_types import SubjectSettings


class BackupSettings(SubjectSettings):
    """The place, encryption, number and age of backups, and the one to restore."""

    backup_folder: str
    backup_public_key: str
    keep_backups: Annotated[int, Field(ge=0, le=1000)]
    backup_max_hours: Annotated[int, Field(ge=0, le=10_000)]
    backup: str
    backup_private_key: str
