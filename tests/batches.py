"""Puts the tests into batches. One process runs a batch, on a lab that it creates for it."""

from collections import defaultdict
from dataclasses import dataclass
from itertools import groupby

import pytest

from tests.durations import UNIT, has_hosts, seconds_of
from tests.lab.sharing import lab_of, needs_bare_hosts, starting_state

# A shared lab's tests are divided into batches of about that many seconds. Each costs a new lab.
LONGEST = 1200
# Tests with these markers share a lab only with each other.
OTHER_HOSTS = ("archives", "one_server")
# Ends the name of a batch that runs JVMs.
JVM = "+jvm"
LOCAL_JVMS = ("tests/apps/", "tests/browser/")


@dataclass(frozen=True)
class Batch:
    """Tests in the order in which they run."""

    name: str
    items: list[pytest.Item]

    @property
    def seconds(self) -> float:
        return sum(map(seconds_of, self.items))


def batches(items: list[pytest.Item]) -> list[Batch]:
    """Return the batches, longest first: those with JVMs, other labs, then the unit tests."""
    places = defaultdict(list)
    for item in items:
        places[_place(item)].append(item)
    found = [
        Batch(f"{place}-{number}{JVM * any(map(_runs_jvms, part))}", part)
        for place, sharing in places.items()
        for number, part in enumerate(_divided(sharing), 1)
    ]
    return sorted(found, key=_turn)


def _turn(batch: Batch) -> tuple[bool, bool, float]:
    # Unit tests come in small pieces that fill the gaps at the end.
    return not batch.name.endswith(JVM), batch.name.startswith(UNIT), -batch.seconds


def _file(item: pytest.Item) -> str:
    return item.nodeid.partition("::")[0]


def _place(item: pytest.Item) -> str:
    if not has_hosts(item.nodeid) or lab_of(item) == "own":
        return _file(item)
    return "-".join([lab_of(item), *filter(item.get_closest_marker, OTHER_HOSTS)])


def _runs_jvms(item: pytest.Item) -> bool:
    if not has_hosts(item.nodeid):
        return item.nodeid.startswith(LOCAL_JVMS)
    lab = lab_of(item)
    return lab == "spring" or (lab == "own" and not item.get_closest_marker("light"))


def _divided(items: list[pytest.Item]) -> list[list[pytest.Item]]:
    """Order tests by their starting state, and divide them evenly where the file changes."""
    items = sorted(items, key=lambda item: (not needs_bare_hosts(item), starting_state(item)))
    total = sum(map(seconds_of, items))
    count = max(1, round(total / LONGEST))
    parts, before = defaultdict(list), 0.0
    for _, group in groupby(items, _file):
        of_file = list(group)
        seconds = sum(map(seconds_of, of_file))
        parts[int(count * (before + seconds / 2) / (total + 1))] += of_file
        before += seconds
    return list(parts.values())
