"""Reads the file in which the kit's Java library describes the app (library/README.md).

The app could write anything into that file, so only lines of printable text are accepted.
"""

import re
from typing import Literal, NamedTuple

from roles.agent.earlier_formats.in_slots.old_libraries import unstated_protocol
from roles.agent.machine.files import Files, as_text
from roles.agent.slots.slot import HostSlot

MOST_BYTES = 8192
# A JVM whose library has an older protocol gets no orders.
OLDEST_PROTOCOL = 1
# The flags that a JVM can report:
# - "takes": the JVM can store another JVM's sessions in Redis, and pass them from Redis to it.
# - "imports": the JVM can load exported sessions into its memory.
# - "memoryonly": the app's JAR lacks Spring Session for Redis.
# - "inspects": the JVM responds to a request for an inspection, even if it saves no sessions.
# - "javaserializer": the JVM writes sessions to Redis with Java's serialization.
Flag = Literal["takes", "imports", "memoryonly", "inspects", "javaserializer"]
# The accepted names for the session cookie. The name is inserted into nginx's configuration, where
# other characters could inject syntax.
COOKIE_NAME = re.compile(r"[\w.-]{1,128}", re.ASCII)


class Description(NamedTuple):
    """The app's readiness, web server, session store, Actuator and migration locations.

    `actuator` is a port and path such as ":8080/actuator", or "" without Actuator. Each of the
    `locations` names a database migration tool and where that tool finds its migrations, such as
    "flyway classpath:db/migration".
    """

    is_ready: bool
    server: str
    sessions: str
    actuator: str
    locations: list[str]


def description_text(files: Files, slot: HostSlot) -> str:
    return as_text(files.read_untrusted(slot.runtime("/app"), MOST_BYTES))


def _lines(files: Files, slot: HostSlot) -> list[tuple[str, str]]:
    return re.findall(r"^([a-z]+) ([\w -~]+)\n", description_text(files, slot), re.MULTILINE)


def has_library(files: Files, slot: HostSlot) -> bool:
    """The library describes the app before the app opens its port."""
    return bool(_lines(files, slot))


def broken_hooks_in(description: str) -> list[str]:
    """Return the codes of the library's hooks that don't work with the app."""
    return re.findall(r"^broken ([a-z_]{1,40})\n", description, re.MULTILINE)


def broken_hooks(files: Files, slot: HostSlot) -> list[str]:
    return broken_hooks_in(description_text(files, slot))


def unlocked_jobs(files: Files, slot: HostSlot) -> tuple[str, ...]:
    """Return the scheduled jobs that the library can't keep from running in both JVMs at once."""
    names = tuple(value for key, value in _lines(files, slot) if key == "unlocked")
    return names or (("all jobs",) if "jobs" in broken_hooks(files, slot) else ())


def read_faults(files: Files, slot: HostSlot) -> list[str]:
    """Return why the JVM has failed to read sessions in Redis, such as "shop.Cart:-42"."""
    return re.findall(
        r"^unreadable ([\w.$:-]+)\n", description_text(files, slot), re.MULTILINE | re.ASCII
    )


def follows_orders(files: Files, slot: HostSlot) -> bool:
    found = dict(_lines(files, slot))
    stated = found.get("protocol", "")
    protocol = int(stated) if re.fullmatch("[0-9]{1,9}", stated) else unstated_protocol(found)
    return protocol >= OLDEST_PROTOCOL


def has_flag(files: Files, slot: HostSlot, flag: Flag) -> bool:
    return (flag, "1") in _lines(files, slot)


def can_take(files: Files, slot: HostSlot) -> bool:
    return has_flag(files, slot, "takes") and follows_orders(files, slot)


def can_import(files: Files, slot: HostSlot) -> bool:
    return has_flag(files, slot, "imports") and follows_orders(files, slot)


def reported_cookie(files: Files, slot: HostSlot) -> str:
    """Return the name of the JVM's session cookie; "" if it has reported no usable one."""
    name = dict(_lines(files, slot)).get("cookie", "")
    return name if COOKIE_NAME.fullmatch(name) else ""


def unusable_cookie(files: Files, slot: HostSlot) -> str:
    """Return an error message if nginx can't route by the JVM's session cookie."""
    name = dict(_lines(files, slot)).get("cookie")
    if name is None or COOKIE_NAME.fullmatch(name):
        return ""
    return (
        f"readiness: the app's session cookie is named {name}, but nginx needs a name with only "
        "letters, digits and . _ -. Change server.servlet.session.cookie.name."
    )


def reported_cookie_scope(files: Files, slot: HostSlot) -> str:
    return dict(_lines(files, slot)).get("cookiescope", "")


def read_description(files: Files, slot: HostSlot) -> Description | None:
    """Parse a JVM's description; return None if it has none, as before the library has started."""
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
