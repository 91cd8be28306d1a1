"""Probes the new and the previous release, to find out whether the new release causes errors.

If both releases fail, the likely cause is an outage, such as of the database. The module queries
the state of each release's slot (JVM instance) on the hosts, and sends test requests.
"""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from roles.agent.machine.network import ProbeResponse
from roles.agent.queries import look_at_slot
from roles.agent.queries.look_at_slot import SlotSnapshot
from roles.engine.agent import call_of
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from roles.lb.backends import ADOPTED
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.visits import Visits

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


def look_at(run: Run, instance: Watched, is_thorough: bool = False) -> SlotSnapshot | NoReply:
    address = instance.member.url_address
    query = look_at_slot.SlotStatusQuery(instance.name, is_thorough, address, run.decision.actuator)
    call = call_of(look_at_slot.main, run.paths.layout, query)
    result = run.ask(instance.member, *call, LOOK_SECONDS)
    return reply_in(SlotSnapshot, result)


def _needs_login(answer: ProbeResponse) -> bool:
    return answer.status in (401, 403) or bool(LOGIN.search(answer.location))


def _is_refusal(answer: ProbeResponse) -> bool:
    return 400 <= answer.status < 500 or _needs_login(answer)


class SlotWitness:
    """Probes the slots of both releases. `ReleaseProbes` in verdict.py documents the methods.

    The methods that take a URL path return a pair of results: (new release, previous release).
    """

    def __init__(self, run: Run, new: Sequence[Watched], previous: Sequence[Watched]) -> None:
        self.run, self.new = run, new
        # An instance of the previous release to compare with. It is None if the deploy restarted
        # the JVMs in place instead of starting new JVMs beside them. `outage` then relies on the
        # health endpoint of the new release.
        self.old = previous[0] if previous else None
        self._at_first = look_at(run, self.old or new[0], is_thorough=True)

    @property
    def earlier_crashes(self) -> int:
        """How often the previous release is known to have crashed shortly before the watch."""
        return 0 if isinstance(self._at_first, NoReply) else self._at_first.crashes or 0

    def outage(self) -> str | None:
        if self.old and (error := self.old.visits(self.run).find_journey_error_once()):
            return f"the previous release fails its journey too ({error})"
        return self._outage_in_actuator(self.old or self.new[0])

    def is_new_release_well(self) -> bool:
        error = self.new[0].visits(self.run).find_journey_error_once()
        return not (error or self._outage_in_actuator(self.new[0]))

    def _outage_in_actuator(self, instance: Watched) -> str | None:
        now = look_at(self.run, instance, is_thorough=True)
        if isinstance(now, NoReply):
            return f"{instance.member.name} can't be read ({now.reason})"
        # Report an outage only if the status wasn't already 503 when monitoring began. Some apps
        # always report a component as down.
        was_down = not isinstance(self._at_first, NoReply) and self._at_first.health == UNAVAILABLE
        if now.health == UNAVAILABLE and not was_down:
            return f"Actuator on {instance} reports an outage, such as of the database or Redis"
        return None

    def fails(self, path: str) -> tuple[bool, bool]:
        new, old = self._try(path, lambda answer: not answer.is_from_app)
        return new, bool(old and not old.is_from_app)

    def previous_serves(self, path: str) -> bool:
        answer = self.old.visits(self.run).answer(path) if self.old else None
        return answer is not None and answer.is_from_app and not _is_refusal(answer)

    def refuses(self, path: str) -> tuple[bool, bool]:
        new, old = self._try(path, _is_refusal)
        # The test request has no session and no query string. So even a working page may demand a
        # login or respond with 400. If the previous release does so, the test is inconclusive.
        # In that case, report that neither release refuses the request.
        if not old or _needs_login(old) or old.status == 400 or not old.is_from_app:
            return False, False
        return new, _is_refusal(old)

    def _try(
        self, path: str, is_bad: Callable[[ProbeResponse], bool]
    ) -> tuple[bool, ProbeResponse | None]:
        """Request `path`; return (whether the new release fails, previous release's response)."""
        if self.old is None:
            return False, None
        # An outage that begins or ends between two requests could make only the new release fail.
        # So the new release must fail twice: before and after the request to the previous release.
        first, old = (each.visits(self.run).answer(path) for each in (self.new[0], self.old))
        return is_bad(first) and is_bad(self.new[0].visits(self.run).answer(path)), old
