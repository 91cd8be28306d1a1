"""Probes the new and the previous release, to tell a faulty release from an outage.

It queries the state of their slots (JVM instances) on the hosts, and sends test requests.
"""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from roles.agent.facts import facts_in
from roles.agent.machine.network import ProbeResponse
from roles.agent.queries import look_at_slot
from roles.engine.agent import call_of
from roles.engine.facts import number, read_facts
from roles.engine.member import Member
from roles.lb.backends import ADOPTED
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.health_checks import Visits

LOOK_SECONDS = 10
UNAVAILABLE = 503
LOGIN = re.compile(r"log-?[io]n|sign[-_]?in|\b(oauth2?|auth|authorize|sso|saml2?)\b", re.IGNORECASE)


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


@dataclass(frozen=True)
class SlotSnapshot:
    """The output of the query `look_at_slot`. `process` is None if the host doesn't respond."""

    process: int | None = number()
    sessions: int | None = number()
    crashes: int = number(0)
    health: int = number(0)


def look_at(run: Run, instance: Watched, is_thorough: bool = False) -> SlotSnapshot:
    address = instance.member.url_address
    order = look_at_slot.SlotStatusQuery(instance.name, is_thorough, address, run.decision.actuator)
    call = call_of(look_at_slot.main, run.paths.layout, order)
    result = run.ask(instance.member, *call, LOOK_SECONDS)
    return read_facts(SlotSnapshot, facts_in(result.lines))


def _needs_login(answer: ProbeResponse) -> bool:
    return answer.status in (401, 403) or bool(LOGIN.search(answer.location))


def _is_refusal(answer: ProbeResponse) -> bool:
    return 400 <= answer.status < 500 or _needs_login(answer)


class SlotWitness:
    """Implements `Witness` by probing slots of the new and of the previous release."""

    def __init__(self, run: Run, new: Sequence[Watched], previous: Sequence[Watched]) -> None:
        self.run, self.new = run, new
        # After restarts in place, no previous release runs. Only the new release's Actuator can
        # then report an outage of the database or Redis.
        self.old = previous[0] if previous else None
        self.at_first = look_at(run, self.old or new[0], is_thorough=True)

    def outage(self) -> str | None:
        if self.old and (error := self.old.visits(self.run).failed_attempt()):
            return f"the previous release fails its journey too ({error})"
        instance = self.old or self.new[0]
        health = look_at(self.run, instance, is_thorough=True).health
        # Count only a change to 503, because some apps always report a component as down.
        if health == UNAVAILABLE and self.at_first.health != UNAVAILABLE:
            return f"Actuator on {instance} reports an outage, such as of the database or Redis"
        return None

    def fails(self, path: str) -> tuple[bool, bool]:
        new, old = self._try(path, lambda answer: not answer.is_from_app)
        return new, bool(old and not old.is_from_app)

    def refuses(self, path: str) -> tuple[bool, bool]:
        new, old = self._try(path, _is_refusal)
        # The test request has no session and no query string. If the page needs either, the
        # response doesn't show what real visitors get.
        if not old or _needs_login(old) or old.status == 400 or not old.is_from_app:
            return False, False
        return new, _is_refusal(old)

    def _try(
        self, path: str, is_bad: Callable[[ProbeResponse], bool]
    ) -> tuple[bool, ProbeResponse | None]:
        """Return whether the new release's response is bad, and the previous release's response."""
        if self.old is None:
            return False, None
        # Request the new release both before and after the previous release. Otherwise an outage
        # that begins or ends between two requests would look like a fault of the new release.
        first, old = (each.visits(self.run).answer(path) for each in (self.new[0], self.old))
        return is_bad(first) and is_bad(self.new[0].visits(self.run).answer(path)), old
