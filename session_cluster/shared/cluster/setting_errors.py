"""Error messages for invalid settings."""

from collections.abc import Mapping
from difflib import get_close_matches
from typing import Any

from roles.engine.short_messages import may_be_secret, shown
from session_cluster.shared.cluster.journey import journey_sentence
from session_cluster.shared.cluster.own_data import KNOWN_KEYS, meant_setting
from session_cluster.shared.cluster.settings import Settings

FROM_CONTEXT = {
    "value_error": "{error}",
    "literal_error": "{expected}",
    "greater_than_equal": "{ge} or more",
    "less_than_equal": "{le} or less",
}
TYPES = {
    "bool_type": "true or false",
    "int_type": "a whole number",
    "string_type": "a string",
    "list_type": 'networks such as ["203.0.113.0/24", "2001:db8::/32"]',
    "dict_type": 'a dictionary such as {"logging.level.root": "WARN"}',
}


def unknown_setting_sentence(key: object) -> str:
    if meant := meant_setting(str(key)):
        return f"{key} is not a setting: did you mean {meant}? If it is your own data, rename it."
    close = get_close_matches(str(key), KNOWN_KEYS, n=1)
    hint = f"did you mean {close[0]}?" if close else "group_data/ lists the settings."
    return f"{key} is not a setting: {hint}"


def setting_sentence(error: Mapping[str, Any]) -> str:
    """Return an error message that names a setting's invalid value and the accepted values.

    `error` is one entry of pydantic's ValidationError.errors().
    """
    key = str(error["loc"][0])
    if key == "journey" and len(error["loc"]) > 1:
        return journey_sentence(error)
    if error["type"] == "missing":
        return f"{key} is not set: set it in group_data/."
    found = "not valid" if may_be_secret(key) else shown(error["input"])
    return f"{key} is {found}: expected {_accepted(key, error)}.{_quoting_hint(key, error)}"


def _accepted(key: str, error: Mapping[str, Any]) -> str:
    kind, context = error["type"], error.get("ctx", {})
    if kind in FROM_CONTEXT:
        return FROM_CONTEXT[kind].format_map(context)
    if accepts := Settings.model_fields[key].description:
        return accepts
    is_list_item = isinstance(error["loc"][-1], int)
    return TYPES.get("list_type" if is_list_item else kind, f"another value ({error['msg']})")


def _quoting_hint(key: str, error: Mapping[str, Any]) -> str:
    """Return advice on shell quoting if a list or dictionary arrived as a string; otherwise "".

    For example, the shell turns --data key=["a"] into key=[a], which isn't valid JSON.
    """
    supplied = error["input"]
    is_collection = error["type"] in ("list_type", "dict_type")
    if not is_collection or not isinstance(supplied, str) or not supplied.startswith(("[", "{")):
        return ""
    example = '["…"]' if supplied.startswith("[") else '{"…": "…"}'
    return f" Quote it for the shell: --data '{key}={example}'."
