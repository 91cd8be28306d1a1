"""Chooses the backend for a request that nginx has referred to the hold service.

Each backend is a slot, one of the two JVM instances of an app server. A slot is "held" while it
restarts, which means that the hold service delays the slot's requests. A route maps a pattern in
the visitor's cookies to a slot.
"""

import re
from collections.abc import Collection, Sequence
from typing import NamedTuple

from roles.agent.hold.backends import STANDBY, UpstreamEntry
from roles.agent.hold.holds import HoldContext
from roles.agent.hold.routes import BALANCED, BY_ADDRESS, IN_REDIS, CookieRoute

# Returned instead of an address, to let nginx choose the backend itself.
ANY = ""
SLOT_ID = re.compile("[0-9a-f]{8,10}")


class RoutingQuery(NamedTuple):
    """A query from nginx: the ID of the visitor's slot, and whether connecting to it failed."""

    slot: str
    has_failed: bool = False
    # The visitor's Cookie header; usually "". After a reload, old nginx workers still use the old
    # routes, and may send the wrong `slot`. The kit therefore creates a marker file that makes
    # these workers send the cookies too. `rerouted` then finds the right slot from the cookies.
    cookies: str = ""


def choose(
    routes: Sequence[CookieRoute],
    backends: Sequence[UpstreamEntry],
    coming: Sequence[UpstreamEntry],
    held: Collection[UpstreamEntry],
    moment: HoldContext,
    question: RoutingQuery,
) -> str | None:
    """Return the response to a query: an address, ANY, or None while the request must wait.

    `coming` are the backends that only other load balancers have loaded so far.
    """
    known = [*backends, *coming] if question.cookies else backends
    if corrected := rerouted(question, routes, known):
        return address_for(corrected, known, held, moment)
    # A new visitor normally stays with the old worker's slots, because only for those can that
    # worker set the affinity cookie. But such a slot may be restarting, or may create a session in
    # Redis after all others have left.
    is_unsafe = held or any(each.prefixes or each.state == "out" for each in backends)
    if question.slot == BALANCED and is_unsafe:
        return address_for(question, backends, held, moment)
    return ANY


def rerouted(
    question: RoutingQuery, routes: Sequence[CookieRoute], backends: Sequence[UpstreamEntry]
) -> RoutingQuery | None:
    """Apply the newest routes to a query from an nginx worker that still uses older routes.

    Return the corrected query, or None if nginx should choose the backend itself.
    """
    matching = (each.target for each in routes if re.search(each.pattern, question.cookies))
    target = next(matching, BALANCED)
    for each in backends:
        if each.id == target:
            return RoutingQuery(each.id, question.has_failed)
        if target == IN_REDIS and each.profile.in_redis and each.state != "out":
            # Any slot that uses Redis can serve this request, so pick the first. Because that slot
            # may be down, pretend that connecting to it has failed. `address_for` then tests the
            # slot's port, and chooses another slot if the port is closed.
            return RoutingQuery(each.id, has_failed=True)
    return None if question.slot in (BALANCED, BY_ADDRESS) else question._replace(cookies="")


def address_for(
    question: RoutingQuery,
    backends: Sequence[UpstreamEntry],
    held: Collection[UpstreamEntry],
    moment: HoldContext,
) -> str | None:
    """Return the address to send a request to, or None while the request must wait.

    Prefer the visitor's slot, then another slot that can serve the visitor's session, and then any
    active slot. Within each group, the order of `backends` decides. Return ANY if none of these
    slots is reachable or restarting.
    """
    own = _visitors_backend(question.slot, backends, moment.now)
    if own and own not in held and (not question.has_failed or moment.is_open(own.address)):
        return own.address
    active = [each for each in backends if each.state == "active"]
    for choice in (_backends_with_session(question, own, backends), active):
        for each in choice:
            if each not in held and each.state != "out" and moment.is_open(each.address):
                return each.address
        if any(each in held for each in choice):
            return None
    return ANY


def _visitors_backend(
    slot: str, backends: Sequence[UpstreamEntry], now: int
) -> UpstreamEntry | None:
    present = [each for each in backends if each.state != "removed" or now <= each.until]
    exact = [each for each in present if each.id == slot]
    # An nginx worker from before a reload may send the ID of a slot that no longer exists. Fall
    # back to the backend that has taken over that slot's sessions. A backend's `families` include
    # the ID prefixes of its predecessors.
    heirs = [each for each in present if slot.startswith(each.families)]
    return next(iter(exact + heirs), None)


def _backends_with_session(
    question: RoutingQuery, own: UpstreamEntry | None, backends: Sequence[UpstreamEntry]
) -> list[UpstreamEntry]:
    # A slot gets a new ID when it switches between sessions in memory and sessions in Redis. So if
    # the ID is well-formed but unknown, assume that the slot's sessions have moved into Redis.
    has_swapped = own is None and bool(SLOT_ID.fullmatch(question.slot))
    if has_swapped or (own and own.profile.in_redis):
        return [each for each in backends if each.profile.in_redis]
    if own is None:
        return []
    slots = [each for each in backends if each.host == own.host]
    return slots if any(each.state == STANDBY for each in slots) else [own]
