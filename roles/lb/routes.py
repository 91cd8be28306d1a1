"""Decides which cookies lead to which slot, for nginx and for the hold service."""

import re
from collections.abc import Iterator, Sequence

from roles.agent.hold.routes import BY_ADDRESS, IN_REDIS, Route
from roles.lb.backends import Backend
from roles.lb.cookies import COOKIE_START, SessionCookies


def routes_to_memory(slots: Sequence[Backend], affinity_cookie: str) -> Iterator[Route]:
    """Yield the routes for cookies that name a slot.

    Tomcat appends the slot's ID to the session's. With other web servers, the affinity cookie has
    it. A slot that has taken sessions over also gets the IDs of their families.
    """
    for prefix in (r"\.", f"{COOKIE_START}{affinity_cookie}="):
        for slot in slots:
            yield Route(slot.id, f"{prefix}{slot.id}(;|$)")
        for slot in slots:
            if slot.families:
                yield Route(slot.id, f"{prefix}({'|'.join(slot.families)})[0-9a-f]*(;|$)")


def routes_to_redis(cookies: SessionCookies) -> list[Route]:
    # The session of a slot that is gone may have moved into Redis, and keeps its old cookie.
    moved = r"=[0-9A-Za-z]{16,}\.[0-9a-f]{8,10}(;|$)"
    return [Route(IN_REDIS, pattern) for pattern in (*cookies.redis_patterns, moved)]


def route_by_address(cookies: SessionCookies) -> Route:
    """Return the route for a session in memory whose ID names no slot."""
    name = re.escape(cookies.in_memory)
    return Route(BY_ADDRESS, rf"{COOKIE_START}{name}=(?![^;]*\.[0-9a-f]{{10}}(;|$))")
