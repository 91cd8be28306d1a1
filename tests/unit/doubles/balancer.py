"""A load balancer: nginx routes as slots.conf.j2 says, and asks the real hold service's code."""

from roles.agent.hold.backends import STANDBY, backends_in
from roles.agent.hold.choosing import RoutingQuery, address_for
from roles.agent.hold.holds import held, next_holds
from roles.lb.backends import balancing_of

# Among the addresses of a request: it may have to wait.
HELD = None


class Balancer:
    def __init__(self, start_seconds):
        self._start_seconds, self.holds = start_seconds, {}
        self.load(())

    def load(self, backends):
        self.backends = backends
        self._lines = backends_in("".join(f"# Backend: {each}\n" for each in backends))
        self._servers = [each for each in backends if each.state in ("active", "out")]

    def reboot(self):
        """Keep nginx's files, and forget what the hold service has seen."""
        self.holds = {}

    def look(self, moment):
        self._moment = moment
        self.holds = next_holds(self._lines, self.holds, moment, self._start_seconds)

    def addresses(self, slot_id, prefix="0", affinity=""):
        """Return where a request may end up; `slot_id` is "" for Redis, None without a session."""
        found = set()
        for slot in self._slots_for(slot_id, prefix, affinity):
            direct = [s for s in self._servers if s.id == slot and s.profile == "sticky"]
            if slot == "any":
                tried = self._pool()
            elif direct and not direct[0].held_by:
                tried = {direct[0].address}
            else:
                tried = self._ask(RoutingQuery(slot))
            for address in tried:
                found |= {address} if self._is_served(address) else self._fail_over(address)
        return set(filter(self._is_served, found))

    def _slots_for(self, slot_id, prefix, affinity):
        in_memory = [s for s in self.backends if s.profile == "sticky" and s.state != STANDBY]
        in_redis = [s.id for s in self.backends if s.profile == "clustered" and s.state != "out"]
        own = [each.id for each in in_memory if each.id == slot_id]
        heirs = [each.id for each in in_memory if slot_id and slot_id.startswith(each.families)]
        if own or heirs:
            return (own + heirs)[:1]
        without_share = [s.id for s in self.backends if s.state == "active" and not s.prefixes]
        owners = [each.id for each in in_memory if slot_id is not None and prefix in each.prefixes]
        is_moved = any(
            s.id in in_redis and (slot_id or "").startswith(s.families) for s in self.backends
        )
        if owners and not is_moved and not (affinity in in_redis and affinity in without_share):
            return owners[:1]
        pinned = [s.id for s in self.backends if s.id in in_redis and prefix in s.prefixes]
        if pinned and slot_id is not None and any(each.prefixes for each in in_memory):
            return pinned[:1]
        # Both the new cookie and that of a slot that is gone lead to Redis.
        if (
            slot_id is not None
            and in_redis
            and balancing_of(self.backends, "cookie") != "round_robin"
        ):
            return in_redis
        first = min(self._servers, key=lambda each: (not each.in_rotation, not each.held_by))
        return [first.id if first.held_by else "any"]

    def _pool(self):
        return {each.address for each in self._servers if each.in_rotation}

    def _is_served(self, address):
        return address is HELD or self._moment.is_open(address)

    def _fail_over(self, address):
        failed = next(each.id for each in self.backends if each.address == address)
        return self._ask(RoutingQuery(failed, has_failed=True))

    def _ask(self, question):
        lines, waiting = self._lines, held(self.holds)
        # The service shuffles them.
        orders = (lines[first:] + lines[:first] for first in range(len(lines)))
        answers = {address_for(question, order, waiting, self._moment) for order in orders}
        return answers - {""} | (self._pool() if "" in answers else set())
