"""How Spring Session stores sessions in Redis.

A session is the hash NAMESPACE:sessions:ID. The indexed repository adds the key
NAMESPACE:sessions:expires:ID, whose deletion or expiry tells the app that the session has ended.
"""

from collections.abc import Collection, Iterable

SESSIONS = ":sessions:"
TIMEOUT_FIELD = "maxInactiveInterval"


def expires_key(session_key: str) -> str:
    prefix, _, session_id = session_key.rpartition(":")
    return f"{prefix}:expires:{session_id}"


def session_keys(keys: Iterable[str], test_ids: Collection[str] = ()) -> list[str]:
    """Return the keys of sessions, without auxiliary keys and without the kit's test sessions."""
    left_out = {"expirations", *test_ids}
    parts = (key.rpartition(SESSIONS) for key in keys)
    return [
        namespace + found + name
        for namespace, found, name in parts
        if found and ":" not in name and name not in left_out
    ]


def is_logged_out(timeout: object) -> bool:
    """Return whether a session's TIMEOUT_FIELD is 0, in JSON or in Java's serialization.

    That is how the indexed repository marks a logout. It keeps the session for five more minutes.
    """
    return isinstance(timeout, str) and (timeout == "0" or timeout.endswith("xp\0\0\0\0"))


def namespace_of(key: str) -> str:
    """Return the namespace of a session's key; "" for any other key."""
    # Split at the last occurrence, because a namespace may itself end in ":sessions".
    return key.rpartition(SESSIONS)[0]
