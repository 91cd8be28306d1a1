"""Turns the `symptom` and `warning` lines that a host prints into messages for the user."""

from typing import NamedTuple

# The message for each symptom, by name. A host prints a symptom's name followed by details. {0} is
# the first word of the details, {1} is the second, and {rest} is all words from the second onwards.
SENTENCES = {
    "not_serving": "nginx does not serve the site",
    "not_serving_rejected": (
        "nginx does not serve the site, and its configuration is invalid: `nginx -t` shows the "
        "error, and a deploy rewrites the kit's files"
    ),
    "request": "a request through nginx gets {0}",
    "start_page": "the start page {0} gets {rest}",
    "errors": "{0} of the last {1} requests have failed",
    "page": "the last {0} requests for {1} {2} have failed",
    "refuses": (
        "{0} {1} has worked, and now refuses its visitors with {2} (if that is intended, add it to "
        "removed_pages)"
    ),
    "not_ready_active": "the app is not ready",
    "not_ready_draining": "the draining slot is not ready",
    "slot_fails": "a request to the {0} slot gets {1}",
    "crashes": "the {0} slot has crashed {1} times within ten minutes",
    "no_answer": "Redis does not answer",
    "refuses_writes": "Redis refuses writes ({0})",
    "evicts": (
        "Redis has evicted {0} sessions or other expiring keys within the last {1} min, at its "
        "memory limit of {2} MB: raise redis_memory_percent, or add memory to the host, and deploy"
    ),
    "no_answer_damaged": (
        "Redis does not answer, because its data is damaged: read {0}, and "
        "`session-cluster docs troubleshooting`"
    ),
}
# The message for each warning, by name, with numbered placeholders as above.
WARNINGS = {
    "disk": (
        "the disk of {0} has only {1} MB left: `du -xh {0} | sort -h | tail` shows what fills it, "
        "and `journalctl --vacuum-size=100M; apt-get clean` makes some room"
    ),
    "inodes": (
        "the disk of {0} has used {1} of its inodes: `du -x --inodes {0} | sort -n | tail` shows "
        "where"
    ),
    "repaired": (
        "the end of Redis's append-only file was damaged, and was cut off: delete the copy with "
        "`rm {0}` if no data is missing"
    ),
}


def parse_warning(value: str) -> str:
    name, *details = value.split()
    return WARNINGS[name].format(*details)


class Symptom(NamedTuple):
    """A problem of a host in one of its roles (lb, app or redis).

    `is_down` is True for an outage, and False if only some visitors get errors.
    """

    role: str
    is_down: bool
    sentence: str

    @classmethod
    def parse(cls, value: str) -> "Symptom":
        degree, role, name, *details = value.split()
        shown = ("no answer" if each == "000" else each for each in details)
        sentence = SENTENCES[name].format(*shown, rest=" ".join(details[1:]))
        return cls(role, degree == "down", sentence)
