"""Decides which draining slots lose their visitors at once, because no login lives in the JVM.

Tokens in a database, signed cookies and Spring Session JDBC need no handover. But a JVM that
reports no session may still have logins that the library can't see, such as cookies signed with a
key that it has drawn at its start. So a login from that JVM must first work on the active slot.
"""

from collections.abc import Iterable
from dataclasses import replace

from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.draft import Draft
from session_cluster.rollout.plan.model import Goal, Slot
from session_cluster.rollout.plan.projection import Projection


def may_have_logins_outside(slot: Slot) -> bool:
    """Return whether the app may keep its logins elsewhere, and the JVM reports none in memory."""
    return slot.profile.saves_sessions and slot.sessions.are_hidden and slot.sessions.count == 0


def bypass(draft: Draft, slots: Iterable[Slot]) -> None:
    future, goal = draft.future, draft.future.goal
    able = [slot for slot in slots if _can_bypass(future, slot)]
    for slot in able:
        if slot.key in goal.unproven & goal.staying:
            _distrust_counts(future, slot)
    untried = [slot for slot in able if slot.key not in goal.unproven]
    if _wants_proof(goal):
        draft.add(Action.TRY_LOGIN, untried)
        draft.bypass(untried)
    elif goal.draining != "keep":
        # These slots stop in any case. The bypass keeps their visitors on the same server.
        draft.bypass([slot for slot in untried if slot.revision != future.other(slot).revision])


def _wants_proof(goal: Goal) -> bool:
    """A rollback must not wait for a test of the faulty release."""
    is_forced = goal.draining != "keep" and goal.may_end_sessions
    return goal.tries_logins and goal.hands_over and not is_forced


def _can_bypass(future: Projection, slot: Slot) -> bool:
    is_routed = slot in future.in_use(slot.server)
    keeps_profile = future.other(slot).profile == slot.profile
    is_candidate = may_have_logins_outside(slot) and is_routed and keeps_profile
    return is_candidate and future.can_send_to_active(slot)


def _distrust_counts(future: Projection, slot: Slot) -> None:
    """After a login has failed on the other JVM, assume that both JVMs may have logins."""
    for each in filter(may_have_logins_outside, (slot, future.other(slot))):
        future.note(replace(each, sessions=replace(each.sessions, count=None)))
