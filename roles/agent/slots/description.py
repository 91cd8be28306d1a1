"""Reads what the library in a slot's JVM says about the app (library/README.md).

The app writes this file, so only lines of plain text count.
"""

import re
from typing import NamedTuple

from roles.agent.machine.files import Files, as_text
from roles.agent.slots.slot import Slot

MOST_BYTES = 8192


class Description(NamedTuple):
    """`actuator` is :PORT/PATH, or "" without one. Each of the `locations` begins with its tool."""

    is_ready: bool
    server: str
    sessions: str
    actuator: str
    locations: list[str]
    # It can save moving sessions in Redis, and finds them by their old cookies.
    takes_sessions: bool


def read_description(files: Files, slot: Slot) -> Description | None:
    """Return None for a JVM without the library, or with that of an earlier kit."""
    text = as_text(files.read_untrusted(slot.runtime("/app"), MOST_BYTES))
    lines = re.findall(r"^([a-z]+) ([\w -~]+)\n", text, re.MULTILINE)
    found = dict(lines)
    if "ready" not in found:
        return None
    return Description(
        found["ready"] == "1",
        found.get("server", "an unknown web server"),
        found.get("sessions", "memory"),
        found.get("actuator", ""),
        [value for key, value in lines if key == "migrations"],
        "takes" in found,
    )
