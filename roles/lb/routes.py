"""Builds the patterns that map a Cookie header to a slot (a JVM instance of an app server).

nginx uses these routes, and so does the hold service, which delays requests during a restart.
"""

import re
from base64 import b64encode
from collections.abc import Iterator, Sequence

from roles.agent.hold.routes import BY_ADDRESS, IN_REDIS, CookieRoute
from roles.lb.backends import Backend
from roles.lb.cookies import COOKIE_START, ENCODED_UUID, PLAIN_UUID, SessionCookies

# The value of Tomcat's session cookie: a random ID, a dot, and a slot's ID.
TOMCAT_VALUE = r"[0-9A-Za-z]{16,}\.[0-9a-f]{8,10}(;|$)"


def routes_to_slots(
    in_memory: Sequence[Backend],
    in_redis: Sequence[Backend],
    cookies: SessionCookies,
    affinity_cookie: str,
) -> Iterator[CookieRoute]:
    """Yield the routes for cookies that lead to a specific slot. The first match wins.

    Tomcat appends the slot's ID to the session ID. If the app uses another web server, the slot's
    ID comes from `affinity_cookie`, which nginx sets.

    A session that has moved from Redis into memory is routed by the first character of its session
    ID instead. Each slot's `prefixes` lists the first characters that are assigned to that slot.
    """
    affinity = f"{COOKIE_START}{affinity_cookie}="
    yield from _routes_by_slot_id(in_memory, r"\.")
    if owners := [slot for slot in in_memory if slot.prefixes]:
        # Slots that use Redis may be running too, for example during a switch back to Redis. Their
        # session IDs can match an in-memory slot's `prefixes` by chance. So the routes to Redis
        # must come before the routes by prefix.
        for slot in in_redis:
            if slot.families:
                yield CookieRoute(slot.id, rf"\.{_id_in_families(slot)}")
            # Ignore the affinity cookie of a Redis slot that has `prefixes`. Such a slot takes part
            # in a move out of Redis, so the cookie may be outdated. For example:
            # 1. A visitor gets the session "9..." and the affinity cookie of app1's Redis slot.
            # 2. The session moves into the memory of app2, which owns the prefix 9.
            # 3. The cookie still points to Redis. Only the route by prefix leads to app2.
            if slot.state == "active" and not slot.prefixes:
                yield CookieRoute(IN_REDIS, f"{affinity}{slot.id}(;|$)")
        yield from _routes_by_prefix(owners + [s for s in in_redis if s.prefixes], cookies)
    yield from _routes_by_slot_id(in_memory, affinity)


def _routes_by_slot_id(slots: Sequence[Backend], before_id: str) -> Iterator[CookieRoute]:
    """Yield the routes for cookies that contain a slot ID.

    A session keeps its cookie when a deploy moves it to a new slot. The cookie then names the old
    slot, such as 3fa85f6457. The new slot lists the start of that ID (3fa85f) in `families`. So
    each slot gets a route for its own ID, and a second route for its `families`.
    """
    for slot in slots:
        yield CookieRoute(slot.id, f"{before_id}{slot.id}(;|$)")
    for slot in slots:
        if slot.families:
            yield CookieRoute(slot.id, before_id + _id_in_families(slot))


def _id_in_families(slot: Backend) -> str:
    return f"({'|'.join(slot.families)})[0-9a-f]*(;|$)"


def _routes_by_prefix(slots: Sequence[Backend], cookies: SessionCookies) -> Iterator[CookieRoute]:
    """Yield the routes that select a slot by the first character of the session ID.

    If a visitor has both Spring Session's cookie and Tomcat's cookie, Spring Session's cookie takes
    precedence. The kit's Java code inside the app (OldCookies.java) uses the same order.
    """
    named = f"{COOKIE_START}{re.escape(cookies.in_redis)}="
    for slot in slots:
        plain = f"(?=[{slot.prefixes}]){PLAIN_UUID}"
        yield CookieRoute(slot.id, f"{named}({plain}|{_encoded_uuid(slot.prefixes)})")
    for slot in slots:
        yield CookieRoute(slot.id, f"=(?=[{slot.prefixes.upper()}]){TOMCAT_VALUE}")
    if not cookies.is_redis_name_reported:
        for slot in slots:
            yield CookieRoute(slot.id, f"={_encoded_uuid(slot.prefixes)}")


def _encoded_uuid(prefixes: str) -> str:
    """Return a pattern for Base64-encoded UUIDs that, decoded, start with one of `prefixes`."""
    # Match the first two Base64 characters. They encode the UUID's first byte (the prefix) and the
    # upper four bits of the second byte. In ASCII, these bits are 3 for any digit, and 6 for the
    # letters a to f. So "0" and "a" cover every possible second byte.
    starts = (b64encode(f"{first}{second}".encode())[:2] for first in prefixes for second in "0a")
    return f"(?={b'|'.join(starts).decode()}){ENCODED_UUID}"


def routes_to_redis(cookies: SessionCookies) -> list[CookieRoute]:
    # A session that has moved from memory into Redis keeps its Tomcat cookie, which names a stopped
    # slot. So a Tomcat cookie that no earlier route has matched is treated as a session in Redis.
    moved = f"={TOMCAT_VALUE}"
    return [CookieRoute(IN_REDIS, pattern) for pattern in (*cookies.redis_patterns, moved)]


def route_by_address(cookies: SessionCookies) -> CookieRoute:
    """Return the route that selects a slot by client IP if the session cookie has no slot ID."""
    name = re.escape(cookies.in_memory)
    return CookieRoute(BY_ADDRESS, rf"{COOKIE_START}{name}=(?![^;]*\.[0-9a-f]{{10}}(;|$))")
