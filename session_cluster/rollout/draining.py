"""Decides whether a draining slot hands its sessions over, and whether it can stop."""

from session_cluster.rollout.model import Slot
from session_cluster.rollout.slot_states import SlotStates


class DrainingSlots(SlotStates):
    """Answers the planner's questions about a draining slot."""

    def can_hand_over(self, slot: Slot) -> bool:
        """Return whether the active slot can take its sessions, as far as is known."""
        other = self.other(slot)
        if not self.goal.hands_over or slot.is_shared or slot.reason_to_stay:
            return False
        is_open = str(slot) not in self.goal.staying
        are_able = (s.can_share and s.answers and str(s) not in self.paused for s in (slot, other))
        return is_open and other.state == "active" and all(are_able)

    def is_vacant(self, slot: Slot) -> bool:
        """Return whether it has no real visitor, and gets no new one."""
        if slot.store != "clustered":
            return slot.is_vacant and not slot.is_shared
        is_left = all(each.store != "clustered" for each in self.having("active"))
        return is_left and bool(slot.until) and self.site.sessions_in_redis == 0

    def stands_in(self, slot: Slot) -> bool:
        """Return whether it serves the visitors of the active slot, which is down."""
        return slot.is_shared and slot.answers and not self.other(slot).answers

    def is_in_the_way(self, slot: Slot) -> bool:
        """Return whether its server must start another JVM, or should have only one."""
        if slot.server not in self.goal.revisions:
            return False
        active = self.other(slot)
        is_reused = self.runs_as(self._updated(slot, active)) and slot.answers
        starts = not (is_reused or self.runs_as(self._updated(active, slot)))
        return len(self.goal.ports) == 1 or (starts and active.state == "active")

    def must_hand_over(self, slot: Slot) -> bool:
        """With `linger`, a release restarts it instead, if that keeps its sessions."""
        is_release = self.goal.draining == "keep" and len(self.goal.ports) > 1
        return not (self.goal.lingers and is_release) or self._has_other_store(slot)

    def can_make_way(self, slot: Slot) -> bool:
        if slot.is_shared or self.is_vacant(slot):
            return True
        has_swapped = self._has_other_store(slot) and not self._has_other_store(self.other(slot))
        return len(self.goal.ports) == 1 and not has_swapped

    def _has_other_store(self, slot: Slot) -> bool:
        return slot.store != self.goal.revisions[slot.server][1]
