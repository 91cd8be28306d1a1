"""Decides which of the app's connections lead to a former primary, and closes them.

If the former primary hangs or is unreachable, its connections stay open, and the app would go on
using them. After they are closed, the app looks up the primary again. Connections to a silent
Sentinel are closed too, because the app asks the Sentinels one at a time.
"""

from collections import Counter
from collections.abc import Mapping
from typing import NamedTuple

from roles.agent.machine.connections import Endpoint
from roles.agent.machine.machine import Machine

SILENT_SECONDS = 1
# A forced close makes a request fail. Within this time, a planned failover disconnects the app
# cleanly, and a connection may turn out to lead to a primary that only the app has found yet.
GRACE_SECONDS = 1.25
# For ALERT_SECONDS after a change, each look searches for connections, because the app may go to
# a wrong Redis until all Sentinels agree. Later searches are rarer, as each starts a process.
ALERT_SECONDS, SEARCH_SECONDS = 30, 5


class Answer(NamedTuple):
    """The primary's address as a Sentinel has last given it, and when."""

    primary: str
    time: float


def wrong_places(
    answers: Mapping[Endpoint, Answer], redis_port: int, now: float
) -> list[tuple[str, int]]:
    """Return where the app must not stay connected; nothing unless a majority names one primary."""
    silent = [each for each, answer in answers.items() if now - answer.time > SILENT_SECONDS]
    votes = Counter(answer.primary for each, answer in answers.items() if each not in silent)
    primary = next((each for each, count in votes.items() if 2 * count > len(answers)), "")
    if not primary:
        return []
    replicas = [(each.address, redis_port) for each in answers if each.address != primary]
    return [*replicas, *((each.address, each.port) for each in silent)]


class Follower:
    """Remembers since when each connection has been wrong."""

    def __init__(self, machine: Machine) -> None:
        self._machine = machine
        self._places: list[tuple[str, int]] = []
        self._changed = self._searched = 0.0
        self._wrong_since: dict[str, float] = {}

    def look(self, places: list[tuple[str, int]], now: float) -> None:
        if places != self._places:
            self._places, self._changed = places, now
        is_alert = now - self._changed <= ALERT_SECONDS
        if places and (is_alert or now - self._searched >= SEARCH_SECONDS):
            self._searched = now
            self._close_connections(now)

    def _close_connections(self, now: float) -> None:
        wrong = " or ".join(f"dst [{address}]:{port}" for address, port in self._places)
        sources = [line.split()[2] for line in self._sockets("-Htn", f"( {wrong} )").splitlines()]
        self._wrong_since = {source: self._wrong_since.get(source, now) for source in sources}
        due = (each for each, since in self._wrong_since.items() if now - since >= GRACE_SECONDS)
        ports = " or ".join(f"sport = :{source.rpartition(':')[2]}" for source in due)
        if ports and (closed := self._sockets("-HKtn", f"( {wrong} ) and ( {ports} )")):
            self._machine.say(f"closed connections: {closed}")

    def _sockets(self, options: str, selection: str) -> str:
        return self._machine.commands.output("ss", options, "state", "established", selection)
