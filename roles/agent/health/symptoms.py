"""The problems that the health checks find, and the warnings that facts.sh prints."""

from typing import NamedTuple

# The facts show these outages too, and the same sentence is reported only once.
NOT_SERVING = "nginx does not serve the site"
NOT_READY = "the app is not ready"
NO_ANSWER = "Redis does not answer"
# The message for each warning, by name. A host prints a warning's name followed by details. {0} is
# the first word of the details, and {1} is the second.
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


class Symptoms(NamedTuple):
    """The reply of a query that checks the app or a load balancer."""

    found: tuple[Symptom, ...]


def shown_status(status: int) -> str:
    return f"{status:03}" if status else "no answer"
