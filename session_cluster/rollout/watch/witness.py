"""Probes the new and the previous release, to find out whether the new release causes errors.

If both releases fail, the likely cause is an outage, such as of the database. The module queries
the state of each release's slot (JVM instance) on the hosts, and sends test requests.
"""

from collections.abc import Sequence
from dataclasses import dataclass
from functools import partial

from roles.agent.access_log.pages import RequestGroup
from roles.agent.queries import look_at_slot
from roles.agent.queries.look_at_slot import SlotSnapshot
from roles.engine.agent import call_of
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from roles.lb.backends import ADOPTED
from session_cluster.rollout.watch.repeating import Finding, is_error, is_error_or_refusal, repeat
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.visits import Visits

LOOK_SECONDS = 10
UNAVAILABLE = 503


@dataclass(frozen=True)
class Watched:
    """An app instance to monitor: a slot, or an app that was started manually."""

    member: Member
    name: str
    port: int
    revision: str = ""

    @property
    def address(self) -> str:
        return f"{self.member.url_address}:{self.port}"

    def visits(self, run: Run) -> Visits:
        return Visits(run, self.member, self.port, self.name == ADOPTED, self.revision)

    def __str__(self) -> str:
        return f"{self.member.name} ({self.name})"


def look_at(run: Run, instance: Watched, is_thorough: bool = False) -> SlotSnapshot | NoReply:
    address, actuator = instance.member.url_address, run.settings.actuator.urls["actuator"]
    query = look_at_slot.SlotStatusQuery(instance.name, is_thorough, address, actuator)
    call = call_of(look_at_slot.main, run.paths.layout, query)
    result = run.ask(instance.member, *call, LOOK_SECONDS)
    return reply_in(SlotSnapshot, result)


class SlotWitness:
    """Probes the `suspects`, which run one release, and the `others`, which run the other one.

    After a restart in place there are no `others`, and only Actuator can reveal an outage.
    """

    def __init__(self, run: Run, suspects: Sequence[Watched], others: Sequence[Watched]) -> None:
        self._run, self._suspects, self._others = run, suspects, others
        self._reference = [*others, *suspects][0]
        self._at_first = look_at(run, self._reference, is_thorough=True)

    @property
    def earlier_crashes(self) -> int:
        """How often the other release is known to have crashed shortly before the watch."""
        return 0 if isinstance(self._at_first, NoReply) else self._at_first.crashes or 0

    def outage(self) -> str | None:
        instance = self._reference
        if self._others and (error := instance.visits(self._run).find_journey_error_once()):
            return f"the previous release fails its journey too ({error})"
        now = look_at(self._run, instance, is_thorough=True)
        if isinstance(now, NoReply):
            return f"{instance.member.name} can't be read ({now.reason})"
        # Report an outage only if the status wasn't already 503 when monitoring began. Some apps
        # always report a component as down.
        was_down = not isinstance(self._at_first, NoReply) and self._at_first.health == UNAVAILABLE
        if now.health == UNAVAILABLE and not was_down:
            return f"Actuator on {instance} reports an outage, such as of the database or Redis"
        return None

    def repeat(self, request: RequestGroup) -> Finding:
        if not self._others:
            return Finding()
        suspect = next(each for each in self._suspects if each.address == request.upstream)
        # Prefer the same server, so that a fault of the host hits both releases.
        other = min(self._others, key=lambda each: each.member != suspect.member)
        ask, ask_other = (
            partial(e.visits(self._run).answer, request.example) for e in (suspect, other)
        )
        was_refused = request.is_refused or request.is_served
        return repeat(ask, ask_other, is_error_or_refusal if was_refused else is_error)
