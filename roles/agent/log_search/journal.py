"""Searches the app's journal. Each line of an entry is a message of its own there."""

import re
from collections.abc import Iterable, Iterator, Sequence
from itertools import chain, islice, pairwise
from typing import NamedTuple

from roles.agent.log_search.entries import HEADING, LONGEST_ENTRY, without_colours
from roles.agent.log_search.search import Criteria, Entry
from roles.agent.machine.files import as_text
from roles.agent.machine.machine import Machine
from roles.agent.slots.names import SLOTS

# With --all, journalctl also prints messages that aren't valid UTF-8.
JOURNALCTL = ("journalctl", "--quiet", "--all", "--no-hostname", "--output=short-unix")
FIRST_LINE = re.compile(r"(\d+\.\d{6}) (.*?): ?")
TRACE_LINE = re.compile(r"\s|Caused by: |([\w$]+\.)+[\w$]*(Exception|Error|Throwable)[\w$]*(:|$)")
# A logger writes a whole entry at once, so its lines arrive within this time of each other.
TOGETHER_SECONDS = 0.25
MICROSECOND = 1e-6
# How long journald may take to write a message that has arrived.
WRITING_SECONDS = 0.2


class Message(NamedTuple):
    """A message in the journal. `process` is a name and an ID, such as java[123]."""

    time: float
    process: str
    lines: list[str]


class JournalSearch:
    """Finds the entries of one app."""

    def __init__(self, machine: Machine, app_name: str, criteria: Criteria) -> None:
        self._machine, self._app_name, self._criteria = machine, app_name, criteria
        self._read_until = max(criteria.since, criteria.until)
        self._unfinished: list[Message] = []

    def all(self) -> Iterator[Entry]:
        messages = self._messages(self._criteria.since, self._criteria.until)
        return self._matching(_with_traces(messages))

    def last(self, count: int) -> list[Entry]:
        messages = self._messages(self._criteria.since, self._criteria.until, "--reverse")
        return list(islice(self._matching(_with_traces(messages, newest_first=True)), count))[::-1]

    def new(self) -> Iterator[Entry]:
        """Yield the entries since the previous call, or since the end of the criteria's period."""
        # Don't continue at the last message's time. That shows when the message was sent, whereas
        # journalctl selects by when it arrived.
        since = self._read_until
        self._read_until = max(since, self._machine.clock.now() - WRITING_SECONDS)
        messages = list(self._messages(since, self._read_until))
        groups = list(_with_traces(chain(self._unfinished, messages)))
        # The app may be in the middle of a stack trace, so the last entry waits for the next call.
        self._unfinished = groups.pop() if messages else []
        return self._matching(groups)

    def _messages(self, since: float, until: float, *options: str) -> Iterator[Message]:
        # journalctl's --until is inclusive.
        last = until - MICROSECOND
        if last < since:
            return iter(())
        period = f"--since=@{since:.6f}", f"--until=@{last:.6f}"
        matches = _matches(self._app_name)
        return _parsed(self._machine.commands.lines(*JOURNALCTL, *period, *options, *matches))

    def _matching(self, groups: Iterable[Sequence[Message]]) -> Iterator[Entry]:
        for group in groups:
            lines = [line for message in group for line in message.lines]
            if any(map(self._criteria.pattern.search, lines)):
                yield Entry(group[0].time, [f"{group[0].process}: {line}" for line in lines])


def _matches(app_name: str) -> list[str]:
    # "+" means OR. _SYSTEMD_UNIT matches a slot's output, and UNIT matches systemd's messages about
    # the slot. Java's output in <app_name>.service is included because previous kit versions ran
    # the JVM in that unit.
    slots = [f"{app_name}@{slot}.service" for slot in SLOTS]
    return [
        *(f"_SYSTEMD_UNIT={unit}" for unit in slots),
        *("+", *(f"UNIT={unit}" for unit in slots)),
        *("+", f"_SYSTEMD_UNIT={app_name}.service", "_COMM=java"),
        # Include the messages that other services log about the app, as `journalctl -u` does.
        *("+", f"OBJECT_SYSTEMD_UNIT={app_name}.service", "_UID=0"),
    ]


def _parsed(output: Iterable[bytes]) -> Iterator[Message]:
    message, indentation = None, ""
    for printed in output:
        line = without_colours(as_text(printed)).removesuffix("\n")
        if first := FIRST_LINE.match(line):
            if message:
                yield message
            message = Message(float(first[1]), first[2], [line[first.end() :]])
            # journalctl aligns a message's further lines with its first.
            indentation = " " * first.end()
        elif message:
            message.lines.append(line.removeprefix(indentation))
    if message:
        yield message


def _with_traces(
    messages: Iterable[Message], newest_first: bool = False
) -> Iterator[list[Message]]:
    """Group the messages of each entry. Within a group, the oldest message comes first."""
    for burst in _bursts(messages, newest_first):
        if HEADING.match(burst[0].lines[0]):
            yield burst
            continue
        # Lines that no logger has printed are separate entries, unless they are a stack trace.
        cuts = [n for n, each in enumerate(burst) if not (n and TRACE_LINE.match(each.lines[0]))]
        groups = [burst[start:end] for start, end in pairwise([*cuts, len(burst)])]
        yield from reversed(groups) if newest_first else groups


def _bursts(messages: Iterable[Message], newest_first: bool) -> Iterator[list[Message]]:
    group: list[Message] = []
    for message in messages:
        if group:
            earlier, later = (message, group[0]) if newest_first else (group[-1], message)
            if not _may_continue(earlier, later) or len(group) == LONGEST_ENTRY:
                yield group
                group = []
        group.insert(0 if newest_first else len(group), message)
    if group:
        yield group


def _may_continue(earlier: Message, later: Message) -> bool:
    if earlier.process != later.process or HEADING.match(later.lines[0]):
        return False
    return later.time - earlier.time < TOGETHER_SECONDS or bool(TRACE_LINE.match(later.lines[0]))
