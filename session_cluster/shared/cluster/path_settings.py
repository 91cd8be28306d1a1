"""The names of the settings that are paths on this machine, or have such paths as values."""

from typing import get_args

from roles.engine.local_paths import IS_FILE, IS_FOLDER
from roles.engine.pyinfra_data import SSH_FILES
from session_cluster.shared.cluster.settings import Settings


def _has(annotation: object, mark: object) -> bool:
    return annotation is mark or any(_has(inner, mark) for inner in get_args(annotation))


def _marked(mark: object) -> frozenset[str]:
    fields = Settings.model_fields.items()
    return frozenset(name for name, field in fields if _has(field.rebuild_annotation(), mark))


FILES = _marked(IS_FILE) | SSH_FILES
PATHS = FILES | _marked(IS_FOLDER)
