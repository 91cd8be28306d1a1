"""Reads what the library in a slot's JVM says about the app (library/README.md).

The app writes this file, so only lines of plain text count.
"""

import re
from typing import Literal, NamedTuple

from roles.agent.machine.files import Files, as_text
from roles.agent.slots.slot import Slot

MOST_BYTES = 8192
# A JVM with Spring Session "takes" sessions into Redis and "exports" them. One with sessions in
# memory "imports" them; it is "memoryonly" if its JAR lacks Spring Session for Redis.
Flag = Literal["takes", "exports", "imports", "memoryonly"]
# The name goes into nginx's configuration, where other characters could have a meaning.
COOKIE_NAME = re.compile(r"[\w.-]{1,128}", re.ASCII)


class Description(NamedTuple):
    """`actuator` is :PORT/PATH, or "" without one. Each of the `locations` begins with its tool."""

    is_ready: bool
    server: str
    sessions: str
    actuator: str
    locations: list[str]


def _lines(files: Files, slot: Slot) -> list[tuple[str, str]]:
    text = as_text(files.read_untrusted(slot.runtime("/app"), MOST_BYTES))
    return re.findall(r"^([a-z]+) ([\w -~]+)\n", text, re.MULTILINE)


def has_flag(files: Files, slot: Slot, flag: Flag) -> bool:
    return (flag, "1") in _lines(files, slot)


def reported_cookie(files: Files, slot: Slot) -> str:
    """Return the name of the JVM's session cookie; "" if it has reported no usable one."""
    name = dict(_lines(files, slot)).get("cookie", "")
    return name if COOKIE_NAME.fullmatch(name) else ""


def read_description(files: Files, slot: Slot) -> Description | None:
    """Return None for a JVM without the library, or with that of an earlier kit."""
    lines = _lines(files, slot)
    found = dict(lines)
    if "ready" not in found:
        return None
    return Description(
        found["ready"] == "1",
        found.get("server", "an unknown web server"),
        found.get("sessions", "memory"),
        found.get("actuator", ""),
        [value for key, value in lines if key == "migrations"],
    )
