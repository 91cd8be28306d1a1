"""Tells a misspelt setting from the operator's own data, which an inventory may hold too."""

import re
from difflib import SequenceMatcher, get_close_matches
from functools import cache

from roles.engine.pyinfra_data import CONNECTION_KEYS, EXECUTION_CONTROL_KEYS
from session_cluster.shared.cluster.settings import Settings

# The keys that apply to a single host, not to the whole cluster.
HOST_KEYS = ("address", "sudo_password_from", "visitor_addresses")
KNOWN_KEYS = (*Settings.model_fields, *HOST_KEYS, *sorted(CONNECTION_KEYS))
FORMER_SETTINGS = ("smoke_path", "smoke_field", "smoke_attribute")
# Words that people write for a setting, although they don't look like its name.
OTHER_NAMES = {
    "profile": "session_profile",
    "jar": "app_jar",
    "ssl": "tls",
    "https": "tls",
    "hsts": "hsts_seconds",
    "redis_host": "redis_address",
}
# Words that people add to a setting's name, or leave out.
FILLERS = {"seconds", "minutes", "ms", "mb", "percent", "enable", "enabled", "use", "path", "file"}
# difflib's ratios for one slip in a word of three letters, and in a name of seven.
SIMILAR_WORD, SIMILAR_NAME = 0.66, 0.857
SHORT_NAME = 3


def is_own_data(key: object) -> bool:
    """Return whether a key is neither a setting, nor likely to be meant as one."""
    if not isinstance(key, str) or key in EXECUTION_CONTROL_KEYS or key in FORMER_SETTINGS:
        return False
    # A leading underscore marks an option of pyinfra.
    return not key.startswith("_") and meant_setting(key) is None


@cache
def meant_setting(key: str) -> str | None:
    """Return the setting that a key names, misspells or abbreviates; None if there is none."""
    if key in KNOWN_KEYS:
        return key
    name = re.sub(r"(?<=[a-z])(?=[A-Z])|[-. ]", "_", key).lower()
    closest = get_close_matches(name, KNOWN_KEYS, len(KNOWN_KEYS), cutoff=0.4)
    meant = (each for each in closest if _is_misspelt(name, each) or _is_variant(name, each))
    return OTHER_NAMES.get(name) or next(meant, None)


def _is_misspelt(name: str, setting: str) -> bool:
    """Compare word by word too, so that app_prot resembles app_port, but db_port doesn't."""
    is_similar = len(name) > SHORT_NAME and _similarity(name, setting) >= SIMILAR_NAME
    if is_similar or sorted(name) == sorted(setting):
        return True
    words, wanted = name.split("_"), setting.split("_")
    return len(words) == len(wanted) and min(map(_similarity, words, wanted)) >= SIMILAR_WORD


def _similarity(one: str, other: str) -> float:
    return SequenceMatcher(None, one, other).ratio()


def _is_variant(name: str, setting: str) -> bool:
    """Match tls_cert, java_opts, timeout_session and session_timeout_minutes to their settings."""
    words, wanted = (set(each.split("_")) - FILLERS for each in (name, setting))
    is_shortened = len(words) > 1 and (words < wanted or setting.startswith(name))
    return words == wanted or is_shortened
