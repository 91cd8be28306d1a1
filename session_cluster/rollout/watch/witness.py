"""Looks at the slots of a release and of the previous one, on their hosts and as a visitor."""

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass

from roles.agent.facts import facts_in
from roles.agent.machine.network import Response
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
    """A slot of a server, or an app that was started by hand there."""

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
class Look:
    """The output of the query look_at_slot; `process` is None if the host doesn't answer."""

    process: int | None = number()
    sessions: int | None = number()
    crashes: int = number(0)
    health: int = number(0)


def look_at(run: Run, instance: Watched, is_thorough: bool = False) -> Look:
    address = instance.member.url_address
    order = look_at_slot.LookOrder(instance.name, is_thorough, address, run.decision.actuator)
    call = call_of(look_at_slot.main, run.paths.layout, order)
    result = run.ask(instance.member, *call, LOOK_SECONDS)
    return read_facts(Look, facts_in(result.lines))


def _needs_login(answer: Response) -> bool:
    return answer.status in (401, 403) or bool(LOGIN.search(answer.location))


def _is_refusal(answer: Response) -> bool:
    return 400 <= answer.status < 500 or _needs_login(answer)


class Slots:
    """The new release's slots, and those that still run the previous one, as a witness."""

    def __init__(self, run: Run, new: Sequence[Watched], previous: Sequence[Watched]) -> None:
        self.run, self.new = run, new
        # After restarts in place, only the new release can report on the database and Redis.
        self.old = previous[0] if previous else None
        self.at_first = look_at(run, self.old or new[0], is_thorough=True)

    def outage(self) -> str | None:
        if self.old and (error := self.old.visits(self.run).failed_attempt()):
            return f"the previous release fails its journey too ({error})"
        instance = self.old or self.new[0]
        health = look_at(self.run, instance, is_thorough=True).health
        # Some apps always report a part as down.
        if health == UNAVAILABLE and self.at_first.health != UNAVAILABLE:
            return f"Actuator on {instance} reports an outage, such as of the database or Redis"
        return None

    def fails(self, path: str) -> tuple[bool, bool]:
        new, old = self._try(path, lambda answer: not answer.is_from_app)
        return new, bool(old and not old.is_from_app)

    def refuses(self, path: str) -> tuple[bool, bool]:
        new, old = self._try(path, _is_refusal)
        # Without its session or its query, a page tells nothing about real visitors.
        if not old or _needs_login(old) or old.status == 400 or not old.is_from_app:
            return False, False
        return new, _is_refusal(old)

    def _try(self, path: str, is_bad: Callable[[Response], bool]) -> tuple[bool, Response | None]:
        """Return whether the new release's answer is bad, and the previous one's answer."""
        if self.old is None:
            return False, None
        # The new release first: an outage that begins meanwhile then hits the previous one too.
        # And last: one that has ended meanwhile no longer hits it.
        first, old = (each.visits(self.run).answer(path) for each in (self.new[0], self.old))
        return is_bad(first) and is_bad(self.new[0].visits(self.run).answer(path)), old
