"""Recognises an entry that the app has written to several logs, such as its console and a file."""

from collections import OrderedDict

from roles.agent.log_search.search import Entry

# Each log may have its own pattern, so compare only the end of the heading.
COMPARED_CHARACTERS = 20
# The journal has the time of a line's arrival, and a file may have whole seconds.
SAME_SECONDS = 2
REMEMBERED = 10_000


def message_of(heading: str) -> str:
    return heading.rstrip()[-COMPARED_CHARACTERS:]


class Copies:
    """Remembers the latest entries. Their lines begin with the log's name and a colon."""

    def __init__(self) -> None:
        self._seen: OrderedDict[str, tuple[str, float]] = OrderedDict()

    def is_copy(self, entry: Entry) -> bool:
        log, _, heading = entry.lines[0].partition(": ")
        message = message_of(heading)
        first_log, time = self._seen.get(message, (log, 0))
        if first_log != log and abs(entry.time - time) < SAME_SECONDS:
            return True
        self._seen[message] = log, entry.time
        if len(self._seen) > REMEMBERED:
            self._seen.popitem(last=False)
        return False
