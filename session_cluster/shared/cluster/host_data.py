"""Checks the values that are used before the settings are validated, such as the SSH login."""

import re
from collections.abc import Mapping
from typing import Any, get_args

from roles.engine.local_paths import IS_FILE, IS_FOLDER, path_of_known_user
from roles.engine.pyinfra_data import PLAIN_DATA, SSH_FILES, SSH_NAMES, SSH_PASSWORDS
from roles.engine.short_messages import shown
from roles.engine.spelling import normalized_text
from roles.engine.text_files import is_one_line
from roles.engine.value_limits import beyond_limits
from session_cluster.shared.cluster.journey import size_error
from session_cluster.shared.cluster.settings import Settings


def _has(annotation: object, mark: object) -> bool:
    return annotation is mark or any(_has(inner, mark) for inner in get_args(annotation))


def _marked(mark: object) -> frozenset[str]:
    fields = Settings.model_fields.items()
    return frozenset(name for name, field in fields if _has(field.rebuild_annotation(), mark))


# The settings that hold a path on the control machine, or a dictionary of such paths.
FILES = _marked(IS_FILE) | SSH_FILES
PATHS = FILES | _marked(IS_FOLDER)
# The settings that may contain any character: a file name may consist of any bytes, and
# spring_properties is written as YAML, which escapes special characters.
ANY_TEXT = {*PATHS, "spring_properties"}
NUMBERS = ("ssh_connect_retries", "ssh_connect_retry_min_delay", "ssh_connect_retry_max_delay")


def data_error(data: Mapping[str, Any]) -> str | None:
    """Return an error message for the first value that exceeds a limit or can't be used for SSH."""
    for key, value in data.items():
        if key == "journey" and (error := size_error(value)):
            return error
        if problem := beyond_limits(value, allows_any_text=key in ANY_TEXT):
            return f"{key} {problem}: correct its value."
        # Skip empty values, because pyinfra treats them as unset.
        if value and (expected := _expected(key, value)):
            found = "not valid" if "password" in key else shown(value)
            return f"{key} is {found}: expected {expected}."
    return None


def _expected(key: str, value: object) -> str | None:
    if key in SSH_FILES:
        try:
            path_of_known_user(value)
        except ValueError as error:
            return str(error)
    if key == "ssh_port" and not _is_port(value):
        return "a port from 1 to 65535"
    if key in (*SSH_NAMES, "sudo_password_from") and not _is_name(value):
        return "a name on one line, as a string"
    # Reject a password of a type that is clearly wrong, such as a number. Requiring a str would be
    # too strict, because pyinfra may have wrapped a valid password in an object that masks it.
    if key in SSH_PASSWORDS and isinstance(value, PLAIN_DATA):
        return "a string, in quotes if it looks like a number"
    if key in NUMBERS and not (isinstance(value, int | float) and 0 <= value <= 3600):
        return "a number from 0 to 3600"
    if key == "ssh_paramiko_connect_kwargs" and not isinstance(value, Mapping):
        return "a dictionary"
    return None


def _is_port(value: object) -> bool:
    text = normalized_text(value)
    return re.fullmatch("[0-9]+", text) is not None and int(text) <= 65_535


def _is_name(value: object) -> bool:
    return isinstance(value, str) and is_one_line(value) and len(value) <= 255
