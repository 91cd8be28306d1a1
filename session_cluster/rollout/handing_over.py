"""Hands sessions over, if that of a test visitor works on the other slot."""

from collections.abc import Mapping, Sequence

from session_cluster.rollout.model import Slot
from session_cluster.rollout.problems import Problem, problems_of
from session_cluster.rollout.slot_actions import SlotActions
from session_cluster.rollout.visitors import Visitors


def hand_over(
    givers: Sequence[Slot], receivers: Mapping[str, Slot], actions: SlotActions, visitors: Visitors
) -> list[Problem]:
    """Return why slots keep their sessions. `receivers` has each server's active slot.

    One proof counts for all servers with the same two revisions: visitors with the same login
    could log each other out.
    """
    # Why a moved session has failed; None if it has worked.
    verdicts: dict[tuple[str, str], str | None] = {}

    def revisions(giver: Slot) -> tuple[str, str]:
        return giver.revision, receivers[giver.server].revision

    def conclude(giver: Slot) -> Problem | None:
        if reason := verdicts[revisions(giver)]:
            return actions.act("withdraw", giver) or Problem(giver.server, reason, is_refusal=True)
        return actions.act("share", giver)

    def with_proof(giver: Slot) -> Problem | None:
        visitor = visitors.begin_move(giver)
        if problem := actions.act("offer", giver):
            return problem
        new = receivers[giver.server]
        verdicts[revisions(giver)] = visitors.failed_move(visitor, new) if visitor else None
        return conclude(giver)

    def without_proof(giver: Slot) -> Problem | None:
        return actions.act("offer", giver) or conclude(giver)

    problems, proven = [], []
    for giver in givers:
        if revisions(giver) in verdicts:
            proven.append(giver)
        elif problem := with_proof(giver):
            problems.append(problem)
    return problems + problems_of(without_proof, proven)
