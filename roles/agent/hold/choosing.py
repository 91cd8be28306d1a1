"""Decides where a request goes."""

import re
from collections.abc import Collection, Sequence
from typing import NamedTuple

from roles.agent.hold.backends import STANDBY, Backend
from roles.agent.hold.holds import Moment
from roles.agent.hold.routes import BALANCED, BY_ADDRESS, IN_REDIS, Route

# The answer that leaves the choice to nginx.
ANY = ""
SLOT_ID = re.compile("[0-9a-f]{8,10}")


class Question(NamedTuple):
    """The ID of a visitor's slot, and whether nginx has failed to connect there."""

    slot: str
    has_failed: bool = False
    # The Cookie header, if the worker's routing is outdated, so that `slot` may be wrong.
    cookies: str = ""


def rerouted(
    question: Question, routes: Sequence[Route], backends: Sequence[Backend]
) -> Question | None:
    """Correct an outdated worker's question by the newest routing; None leaves nginx its choice."""
    matching = (each.target for each in routes if re.search(each.pattern, question.cookies))
    target = next(matching, BALANCED)
    for each in backends:
        if each.id == target:
            return Question(each.id)
        if target == IN_REDIS and each.profile.in_redis and each.state != "out":
            # As after a failure, the slot is probed, and another one with Redis may stand in.
            return Question(each.id, has_failed=True)
    return None if question.slot in (BALANCED, BY_ADDRESS) else Question(question.slot)


def address_for(
    question: Question, backends: Sequence[Backend], held: Collection[Backend], moment: Moment
) -> str | None:
    """Return a request's address, or None while it must wait. Of equal backends, the first wins."""
    own = _own(question.slot, backends, moment.now)
    if own and own not in held and (not question.has_failed or moment.is_open(own.address)):
        return own.address
    active = [each for each in backends if each.state == "active"]
    for choice in (_with_session(question, own, backends), active):
        for each in choice:
            if each not in held and each.state != "out" and moment.is_open(each.address):
                return each.address
        if any(each in held for each in choice):
            return None
    return ANY


def _own(slot: str, backends: Sequence[Backend], now: int) -> Backend | None:
    present = [each for each in backends if each.state != "removed" or now <= each.until]
    exact = [each for each in present if each.id == slot]
    # nginx's old workers may ask for a slot that has handed its sessions over since.
    heirs = [each for each in present if slot.startswith(each.families)]
    return next(iter(exact + heirs), None)


def _with_session(
    question: Question, own: Backend | None, backends: Sequence[Backend]
) -> list[Backend]:
    # A slot that has restarted for a swap has another ID, and its sessions are in Redis.
    has_swapped = own is None and bool(SLOT_ID.fullmatch(question.slot))
    if has_swapped or (own and own.profile.in_redis):
        return [each for each in backends if each.profile.in_redis]
    if own is None:
        return []
    slots = [each for each in backends if each.host == own.host]
    return slots if any(each.state == STANDBY for each in slots) else [own]
