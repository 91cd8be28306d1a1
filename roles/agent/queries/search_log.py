"""Prints the entries of a log that match a search, as log_search/search.py encodes them."""

import re
from typing import NamedTuple

from roles.agent.log_search.access import AccessLogSearch
from roles.agent.log_search.app import AppLogSearch
from roles.agent.log_search.search import CAUGHT_UP, Criteria, encoded
from roles.agent.machine.errors import FailedError
from roles.agent.machine.machine import Machine
from roles.agent.slots.layout import Layout

ALL = -1
POLL_SECONDS = 0.5


class Log(NamedTuple):
    """The log to search: `access_log`, or if that is empty, all that the app has logged."""

    access_log: str


class Search(NamedTuple):
    """What to look for. `since` and `until` are Unix times, and 0 sets no limit."""

    since: int = 0
    until: int = 0
    pattern: str = ""
    # How many of the last matching entries to print.
    last: int = ALL
    follows: bool = False


def main(machine: Machine, layout: Layout, log: Log, search: Search) -> None:
    try:
        pattern = re.compile(search.pattern)
    except re.error as error:
        raise FailedError(f"this host's Python doesn't support the pattern: {error}") from None
    criteria = Criteria(search.since, search.until or machine.clock.now(), pattern)
    source = (
        AccessLogSearch(machine, log.access_log, criteria)
        if log.access_log
        else AppLogSearch(machine, layout, criteria)
    )
    for entry in source.all() if search.last == ALL else source.last(search.last):
        machine.say(encoded(entry))
    while search.follows:
        # Repeating the line keeps a quiet connection from timing out.
        machine.say(CAUGHT_UP)
        machine.clock.sleep(POLL_SECONDS)
        for entry in source.new():
            machine.say(encoded(entry))
