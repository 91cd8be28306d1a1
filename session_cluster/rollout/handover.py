"""Passes an old JVM's visitors to the active JVM, if a test session works there."""

from dataclasses import dataclass
from functools import partial
from typing import TYPE_CHECKING

from roles.agent.slots.reasons import Code
from roles.agent.steps.slot import Actions
from session_cluster.rollout.current_plan import CurrentPlan
from session_cluster.rollout.plan.model import (
    BrokenCopyError,
    Plan,
    Problem,
    Slot,
    Step,
    problems_of,
)
from session_cluster.rollout.slots import SlotController

if TYPE_CHECKING:
    from session_cluster.rollout.checks import Checks


@dataclass(frozen=True)
class Handover:
    """Executes the steps "hand_over" and "try_login"."""

    current: CurrentPlan
    checks: "Checks"
    slots: SlotController

    def hand_over(self, step: Step) -> list[Problem]:
        """Hand in-memory sessions over to the active slots; return the failures and refusals.

        On each server, the `giver` is the old JVM, which still has sessions. The receiver is the
        active JVM, which gets the new visitors. A test visitor's session is copied first, and must
        work on the receiver.

        Concurrent tests could fail, because test visitors with the same login could log each other
        out. So the servers are tested one at a time. Servers that have the same old and new
        revision share one test.

        With `Slot.ends_unmovable`, a session that can't move stops no handover. That session may be
        the test visitor's, so there is no test then.
        """
        receivers = self._active_before(step)
        # For each pair of revisions: why the moved test session failed, or None if it worked.
        verdicts: dict[tuple[str, str], BrokenCopyError | None] = {}

        def revisions(giver: Slot) -> tuple[str, str]:
            return giver.revision, receivers[giver.server].revision

        def conclude(giver: Slot) -> Problem | None:
            if error := verdicts[revisions(giver)]:
                refusal = Problem(giver.server, str(error), is_refusal=True, ends_logins=True)
                return self.slots.act(Actions.withdraw, giver) or refusal
            return self.slots.act(Actions.share, giver)

        def after_refused_offer(giver: Slot, problem: Problem) -> Problem | None:
            if not (giver.ends_unmovable and problem.code is Code.SESSION_OBSTACLE):
                return problem
            self.current.after_partial_move(giver, problem.reason)
            return self.slots.act(Actions.share, giver)

        def test_and_hand_over(giver: Slot) -> Problem | None:
            offer = partial(self.slots.act, Actions.offer, giver)
            try:
                if problem := self.checks.try_handover(giver, receivers[giver.server], offer):
                    return after_refused_offer(giver, problem)
                verdicts[revisions(giver)] = None
            except BrokenCopyError as error:
                verdicts[revisions(giver)] = error
            return conclude(giver)

        def reuse_test_result(giver: Slot) -> Problem | None:
            problem = self.slots.act(Actions.offer, giver)
            if problem and not verdicts[revisions(giver)]:
                return after_refused_offer(giver, problem)
            return conclude(giver)

        problems, already_tested = [], []
        for giver in step.slots:
            if revisions(giver) in verdicts:
                already_tested.append(giver)
            elif problem := test_and_hand_over(giver):
                problems.append(problem)
        return problems + problems_of(reuse_test_result, already_tested)

    def try_login(self, step: Step) -> list[Problem]:
        """Test on each server that the old JVM's visitors can do without it; return the refusals.

        The servers take turns, because test visitors with the same login could log each other out.
        """
        active = self._active_before(step)

        def try_on_server(old: Slot) -> Problem | None:
            problem = self.checks.try_login(old, active[old.server])
            if problem and problem.ends_logins:
                # The restart at the end of `linger` would end the real logins too.
                return self.slots.act(Actions.withdraw, old) or problem
            return problem or self.slots.act(Actions.require_no_sessions, old)

        return list(filter(None, map(try_on_server, step.slots)))

    def _active_before(self, step: Step) -> dict[str, Slot]:
        steps = self.current.plan.steps
        earlier = Plan(steps[: steps.index(step)])
        return {slot.server: slot for slot in self.current.final_slots(earlier)}
