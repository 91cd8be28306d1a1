"""Derives session IDs and Redis keys from a test visitor's cookies."""

import re
from base64 import b64decode
from collections.abc import Iterator, Mapping
from contextlib import suppress

from roles.app.environment import configured_cookie_value
from session_cluster.shared.cluster.journey import StartPageStep, proves_sessions
from session_cluster.shared.cluster.settings import Settings

# The default names of the session cookie in Spring Session and the Servlet specification.
SESSION_COOKIES = ("SESSION", "JSESSIONID")
# The characters accepted in a session ID. They cover Spring's IDs, and are safe in a shell command.
SESSION = re.compile(r"[0-9A-Za-z._-]+")
# With Spring Session's indexed repository, the kit ends a test session by giving it this TTL. The
# app needs that time to read the session's user name and update the index of sessions by user.
# Deleting the session at once would leave a stale index entry.
ENDED_SESSION_TTL_SECONDS = 2


def session_cookie_names(settings: Settings) -> set[str]:
    configured = (settings.session_cookie, configured_cookie_value(settings, "name"))
    return {*SESSION_COOKIES, *filter(None, configured)}


def session_cookies(settings: Settings, cookies: Mapping[str, str]) -> dict[str, str]:
    return {name: cookies[name] for name in session_cookie_names(settings) & cookies.keys()}


def expects_session(settings: Settings, cookies: Mapping[str, str]) -> bool:
    """Return whether a visitor must have a session after the journey (its scripted requests).

    If the journey only requests the start page, a session is expected only if the page has set a
    session cookie.
    """
    if isinstance(settings.journey[-1], StartPageStep):
        return bool(session_cookies(settings, cookies))
    return proves_sessions(settings.journey)


def session_keys(settings: Settings, cookies: Mapping[str, str]) -> dict[str, str]:
    """Return the Redis keys that cookies may refer to, each with its cookie's name."""
    found = session_ids(settings, cookies).items()
    return {f"{settings.session_namespace}:sessions:{session}": name for session, name in found}


def session_ids(settings: Settings, cookies: Mapping[str, str]) -> dict[str, str]:
    """Return the session IDs that cookies may hold, each with its cookie's name.

    Spring Session encodes the session ID in base64, unless the app disables that. So the result has
    both the raw and the decoded value of a cookie.
    """
    return {
        session: name
        for name, value in cookies.items()
        for session in _decodings(value)
        if settings.session_cookie in ("", name)
    }


def _decodings(cookie: str) -> Iterator[str]:
    found = [cookie]
    with suppress(ValueError):
        found.append(b64decode(cookie, validate=True).decode("ascii"))
    yield from filter(SESSION.fullmatch, found)
