"""Reads the values of --data as pyinfra does, but keeps texts: it turns 0042 into 42."""

import json
from collections.abc import Iterable
from contextlib import suppress
from typing import Any

from roles.engine.errors import RefusedError
from roles.engine.pyinfra_data import SSH_FILES, SSH_NAMES, SSH_PASSWORDS
from roles.engine.short_messages import short_refusals
from roles.engine.value_limits import TOO_DEEP
from session_cluster.shared.cluster.settings import Settings

# These may also be null or a list, but no number.
NAMES = {"spring_profiles", "without", *SSH_FILES, *SSH_NAMES, *SSH_PASSWORDS}
TEXTS = {name for name, field in Settings.model_fields.items() if field.annotation is str} - NAMES


@short_refusals()
def typed_data(items: Iterable[str]) -> dict[str, Any]:
    """Return the values of items such as app_port=8081; raises RefusedError."""
    texts = dict(item.split("=", 1) for item in items)
    return {name: _value(name, text) for name, text in texts.items()}


def _value(name: str, text: str) -> Any:
    try:
        value = _parsed(text)
    except RecursionError:
        raise RefusedError(f"{name} {TOO_DEEP}: correct its value.") from None
    is_text = name in TEXTS and not isinstance(value, str)
    return text if is_text or (name in NAMES and type(value) in (int, float)) else value


def _parsed(text: str) -> Any:
    if text.lower() in ("true", "false"):
        return text.lower() == "true"
    for parse in (int, json.loads):
        with suppress(ValueError):
            return parse(text)
    return text
