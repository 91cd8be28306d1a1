"""Decides which cookies lead to which slot, for nginx and for the hold service."""

import re
from base64 import b64encode
from collections.abc import Iterator, Sequence

from roles.agent.hold.routes import BY_ADDRESS, IN_REDIS, Route
from roles.lb.backends import Backend
from roles.lb.cookies import COOKIE_START, ENCODED_UUID, PLAIN_UUID, SessionCookies

# The value of Tomcat's session cookie: its own ID, a dot, and a slot's ID.
TOMCAT_VALUE = r"[0-9A-Za-z]{16,}\.[0-9a-f]{8,10}(;|$)"


def routes_to_slots(
    in_memory: Sequence[Backend],
    in_redis: Sequence[Backend],
    cookies: SessionCookies,
    affinity_cookie: str,
) -> Iterator[Route]:
    """Yield the routes for cookies that lead to a certain slot. The first match counts.

    Tomcat appends the slot's ID to the session's. With other web servers, the affinity cookie has
    it. A session that is from Redis names no slot, so the first character of its ID decides.
    """
    affinity = f"{COOKIE_START}{affinity_cookie}="
    yield from _routes_by_slot_id(in_memory, r"\.")
    if owners := [slot for slot in in_memory if slot.prefixes]:
        # In a later swap to `clustered`, the IDs of sessions in Redis match the prefixes too.
        for slot in in_redis:
            if slot.families:
                yield Route(slot.id, rf"\.{_id_in_families(slot)}")
            # If the slot has prefixes, some of its former visitors may be in memory by now.
            if slot.state == "active" and not slot.prefixes:
                yield Route(IN_REDIS, f"{affinity}{slot.id}(;|$)")
        yield from _routes_by_prefix(owners + [s for s in in_redis if s.prefixes], cookies)
    yield from _routes_by_slot_id(in_memory, affinity)


def _routes_by_slot_id(slots: Sequence[Backend], before_id: str) -> Iterator[Route]:
    """A slot that has taken sessions over also gets the IDs of their families."""
    for slot in slots:
        yield Route(slot.id, f"{before_id}{slot.id}(;|$)")
    for slot in slots:
        if slot.families:
            yield Route(slot.id, before_id + _id_in_families(slot))


def _id_in_families(slot: Backend) -> str:
    return f"({'|'.join(slot.families)})[0-9a-f]*(;|$)"


def _routes_by_prefix(slots: Sequence[Backend], cookies: SessionCookies) -> Iterator[Route]:
    """Spring Session's cookie comes first, as it does in the library (OldCookies.java)."""
    named = f"{COOKIE_START}{re.escape(cookies.in_redis)}="
    for slot in slots:
        plain = f"(?=[{slot.prefixes}]){PLAIN_UUID}"
        yield Route(slot.id, f"{named}({plain}|{_encoded_uuid(slot.prefixes)})")
    for slot in slots:
        yield Route(slot.id, f"=(?=[{slot.prefixes.upper()}]){TOMCAT_VALUE}")
    if not cookies.is_redis_name_reported:
        for slot in slots:
            yield Route(slot.id, f"={_encoded_uuid(slot.prefixes)}")


def _encoded_uuid(prefixes: str) -> str:
    """Return a pattern for the UUIDs in base64 that begin with one of these characters."""
    # The first two characters in base64 also depend on whether a digit or a letter follows.
    starts = (b64encode(f"{first}{second}".encode())[:2] for first in prefixes for second in "0a")
    return f"(?={b'|'.join(starts).decode()}){ENCODED_UUID}"


def routes_to_redis(cookies: SessionCookies) -> list[Route]:
    # The session of a slot that is gone may have moved into Redis, and keeps its old cookie.
    moved = f"={TOMCAT_VALUE}"
    return [Route(IN_REDIS, pattern) for pattern in (*cookies.redis_patterns, moved)]


def route_by_address(cookies: SessionCookies) -> Route:
    """Return the route for a session in memory whose ID names no slot."""
    name = re.escape(cookies.in_memory)
    return Route(BY_ADDRESS, rf"{COOKIE_START}{name}=(?![^;]*\.[0-9a-f]{{10}}(;|$))")
