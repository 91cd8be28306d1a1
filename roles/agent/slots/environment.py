"""Parses and edits the text of the app's environment file (templates/app/etc/app.env.j2)."""

import re

from roles.agent.slots.session_store import SessionStore
from roles.profile import Profile

# Setting these variables to "none" stops Spring Session's indexed repository from configuring
# Redis, which the kit has already done. Spring Boot 3.x reads the first name, 4.x the second.
CONFIGURE_ACTIONS = (
    "SPRING_SESSION_REDIS_CONFIGUREACTION",
    "SPRING_SESSION_DATA_REDIS_CONFIGUREACTION",
)
STORE = "Session profile: |^SPRING_AUTOCONFIGURE_EXCLUDE="
ANY_REDIS = "^SPRING_[A-Z_]*(REDIS|SESSIONCLUSTER)"
LINE = r'(?m)^(?:\w+="(?:[^"\\]|\\[\s\S])*"$|.*)'
REDIS_HOSTS = "REDIS_(?:HOST|PORT|SENTINEL_[A-Z]*)"
REDIS_PLACE = (
    f"^SPRING_(DATA_{REDIS_HOSTS}|DATA_REDIS_SSL_[A-Z]*|SSL_BUNDLE_PEM_SESSIONCLUSTER_[A-Z_]*)="
)


def value_in(text: str, name: str) -> str:
    """Return a variable's value, still escaped; "" if the variable isn't set."""
    return _first(rf'^{name}="((?:[^"\\]|\\[\s\S])*)"$', text)


def comment_in(text: str, name: str) -> str:
    return _first(f"^# {name}: (.*)", text)


def profile_in(text: str) -> Profile:
    return Profile(_first("^# .*Session profile: (.*)", text))


def with_profile_of(text: str, other: str) -> str:
    """Return the environment `text`, changed to the session profile of the environment `other`.

    The session profile determines whether sessions are stored in memory or in Redis. A draining JVM
    must keep its profile when it restarts with the current settings. `text` has the current
    settings, and `other` is the draining JVM's old environment.
    """
    if profile_in(text) == profile_in(other):
        return text
    # The draining JVM must keep the Redis and the namespace that contain its sessions. If the
    # operator has since changed either setting, use only the old Redis variables from `other`.
    dropped = f"{STORE}|{ANY_REDIS}" if _changes_session_store(other, text) else STORE
    # Put the lines of `text` last, so that the current Redis password and hosts override old values
    # from `other`.
    return "".join([*_with(f"{STORE}|{ANY_REDIS}", other), *_without(dropped, text)])


def with_value(text: str, pattern: str, value: str) -> str:
    """Set `value` for each existing variable whose name matches the regex `pattern`."""
    return re.sub(f"^({pattern})=.*", lambda line: f'{line[1]}="{value}"', text, flags=re.MULTILINE)


def without_variable(text: str, name: str) -> str:
    return "".join(_without(f"^{name}=", text))


def with_redis_password(text: str, password: str) -> str:
    """Put the current Redis password into an old environment, whose password may be invalid."""
    names = "SPRING_DATA_REDIS_(?:SENTINEL_)?PASSWORD"
    return with_value(text, names, password) if password else text


def uses_own_redis(text: str, app_name: str) -> bool:
    """Return whether the app uses a Redis that the kit manages.

    Such a Redis is recognised by the Redis username, which the kit sets to the app's name.
    """
    return value_in(text, "SPRING_DATA_REDIS_USERNAME") == app_name


def redis_place_in(text: str) -> str:
    """Return the lines with Redis's addresses and its TLS settings."""
    return "".join(_with(REDIS_PLACE, text))


def with_redis_place(text: str, user: str, place: str) -> str:
    """Put the current Redis hosts into an old environment, whose hosts may be outdated."""
    new_lines = sorted(_lines(place))
    if (
        not new_lines
        or not uses_own_redis(text, user)
        or sorted(_with(REDIS_PLACE, text)) == new_lines
    ):
        return text
    text = "".join([*_without(REDIS_PLACE, text), *new_lines])
    if not value_in(text, "SPRING_REDIS_USERNAME").startswith("${"):
        return text
    # Spring Boot 2 reads SPRING_REDIS_* instead of SPRING_DATA_REDIS_*. roles/app/spring.py defines
    # those variables as references, such as SPRING_REDIS_HOST="${SPRING_DATA_REDIS_HOST}".
    # Regenerate the references to match the new variables.
    names = re.findall(f"^SPRING_DATA_({REDIS_HOSTS})=", "".join(new_lines), re.MULTILINE)
    references = (f'SPRING_{name}="${{SPRING_DATA_{name}}}"\n' for name in names)
    return "".join([*_without(f"^SPRING_{REDIS_HOSTS}=", text), *references])


def without_redis_setup(text: str) -> str:
    """Add the CONFIGURE_ACTIONS variables to an old environment that lacks them.

    The variables stop Spring Session from sending the CONFIG command, which Redis denies the app.
    """
    if not _with("^SPRING_SESSION_REDIS_NAMESPACE=", text):
        return text
    missing = (name for name in CONFIGURE_ACTIONS if not _with(f"^{name}=", text))
    return "".join([*_lines(text), *(f'{name}="none"\n' for name in missing)])


def redis_places(text: str) -> list[str]:
    """Return ADDRESS:PORT of Redis, or of each Sentinel. IPv6 addresses are in brackets."""
    places = value_in(text, "SPRING_DATA_REDIS_SENTINEL_NODES").replace(",", " ").split()
    if address := value_in(text, "SPRING_DATA_REDIS_HOST"):
        host = f"[{address}]" if ":" in address else address
        places.append(f"{host}:{value_in(text, 'SPRING_DATA_REDIS_PORT')}")
    return places


def session_store_in(text: str) -> SessionStore | None:
    """Return the Redis session store of an environment; None if sessions are in memory."""
    return _redis_in(text) if profile_in(text).in_redis else None


def _redis_in(text: str) -> SessionStore | None:
    namespace, addresses = value_in(text, "SPRING_SESSION_REDIS_NAMESPACE"), redis_places(text)
    if not namespace or not addresses:
        return None
    uses_tls = value_in(text, "SPRING_DATA_REDIS_SSL_ENABLED") == "true"
    return SessionStore(namespace, tuple(addresses), uses_tls)


def _changes_session_store(old: str, new: str) -> bool:
    old_store, new_store = session_store_in(old), _redis_in(new)
    return bool(old_store and new_store and not old_store.has_same_sessions_as(new_store))


def _first(pattern: str, text: str) -> str:
    found = re.search(pattern, text, re.MULTILINE)
    return found[1] if found else ""


def _lines(text: str) -> list[str]:
    """Split a text into lines, but keep a quoted value of several lines together."""
    return [f"{line}\n" for line in re.findall(LINE, text.removesuffix("\n"))] if text else []


def _with(pattern: str, text: str) -> list[str]:
    return [line for line in _lines(text) if re.search(pattern, line)]


def _without(pattern: str, text: str) -> list[str]:
    return [line for line in _lines(text) if not re.search(pattern, line)]
