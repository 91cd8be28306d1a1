"""Collects what the app has just logged, for the explanation of a failure."""

import zlib
from collections import deque
from collections.abc import Iterable, Sequence
from contextlib import suppress
from itertools import chain

from roles.agent.log_search.app_file import logs_among
from roles.agent.log_search.copies import message_of
from roles.agent.log_search.entries import without_colours
from roles.agent.log_search.finding import possible_logs_of_app
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine
from roles.agent.slots.slot import HostSlot

MOST_ENTRIES = 1000


def recent_log(machine: Machine, slot: HostSlot, since: float) -> list[str]:
    """Return a slot's log without Java stack frames, which would crowd out the messages."""
    paths = possible_logs_of_app(machine, slot.layout)
    lines = with_lines_of_files(machine.systemd.log(slot.unit, since), machine.files, paths, since)
    return [line for line in lines if not line.lstrip().startswith("at ")]


def with_lines_of_files(
    output: Sequence[str], files: Files, paths: Iterable[str], since: float
) -> list[str]:
    """Return a JVM's output, and the entries since a Unix time that only its files have."""
    lines, known = list(output), {message_of(without_colours(line)) for line in output}
    for file in reversed(logs_among(files, paths, since)):
        with suppress(zlib.error):
            entries = deque(file.entries_since(since), maxlen=MOST_ENTRIES)
            new = [each.lines for each in entries if message_of(each.lines[0]) not in known]
            known.update(message_of(each[0]) for each in new)
            lines += chain.from_iterable(new)
    return lines
