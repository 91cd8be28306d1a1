"""Parses a host's facts: `name value` lines from shell (`nginx active`), and agent replies."""

from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence

from roles.agent.decoding import Reply, decoded
from roles.agent.replies import reply_name

Found = Mapping[str, Sequence[str]]


def facts_in(lines: Iterable[str]) -> Found:
    """Group the lines' values by name."""
    found: dict[str, list[str]] = defaultdict(list)
    for line in lines:
        name, _, value = line.partition(" ")
        found[name].append(value.strip())
    return found


class ReportedFacts:
    """A host's facts as text. `facts[name]` is the first value, or "" if there is none."""

    def __init__(self, values: Found) -> None:
        self._values = {name: found for name, found in values.items() if found}

    def __eq__(self, other: object) -> bool:
        return isinstance(other, ReportedFacts) and self._values == other._values

    def __getitem__(self, name: str) -> str:
        return next(iter(self.all(name)), "")

    def all(self, name: str) -> Sequence[str]:
        return self._values.get(name, ())

    def reply(self, kind: type[Reply]) -> Reply:
        """Return the reply of that type; its defaults if the script has not asked the agent."""
        return next(iter(self.replies(kind)), None) or kind()

    def replies(self, kind: type[Reply]) -> list[Reply]:
        return [decoded(kind, text) for text in self.all(reply_name(kind))]
