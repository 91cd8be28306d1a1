"""Reads the limits with which a slot's JVM has started. The settings may have changed since."""

import re
from math import ceil

from roles.agent.limits import DEFAULT_SESSION_SECONDS
from roles.agent.slots.environment_file import Environment

HEAP_OPTION = re.compile(r"(?:-Xmx|-XX:MaxHeapSize=|-XX:MaxRAMPercentage=)[0-9.]+[kKmMgGtT]?")
SESSION_TIMEOUT = "SERVER_SERVLET_SESSION_TIMEOUT"
SECONDS_PER_UNIT = {"s": 1, "m": 60, "h": 3600, "d": 86_400}
# systemd's stop timeout allows for this many phases of Spring's shutdown: finishing open requests,
# stopping background work such as queue listeners, and stopping the beans that both use.
SHUTDOWN_PHASES = 3
# Extra time for the JVM to exit.
SPARE_SECONDS = 10


def session_seconds_in(environment: Environment) -> int:
    """Return the session timeout, which the kit writes as a number with a unit, such as 30m."""
    found = re.fullmatch("([0-9]+)([smhd])", environment.value(SESSION_TIMEOUT))
    return int(found[1]) * SECONDS_PER_UNIT[found[2]] if found else DEFAULT_SESSION_SECONDS


def stop_seconds(shutdown_seconds: int) -> int:
    """Return how long systemd must wait for an app with this time limit for each phase."""
    return SHUTDOWN_PHASES * shutdown_seconds + SPARE_SECONDS


def shutdown_seconds_for(stop: int) -> int:
    """Return the timeout of one shutdown phase with which systemd waits `stop` seconds or more."""
    return ceil((stop - SPARE_SECONDS) / SHUTDOWN_PHASES)


def stop_seconds_in(unit: str) -> int:
    """Return how long systemd waits for a unit's stop; 0 if the unit's text doesn't say."""
    found = re.search(r"^TimeoutStopSec=([0-9]+)$", unit, re.MULTILINE)
    return int(found[1]) if found else 0


def heap_options_in(environment: Environment, unit: str) -> str:
    """Return the options for the size of the heap, in the order in which the JVM reads them."""
    before = (environment.value(name) for name in ("JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS"))
    sources = (*before, unit, environment.value("JAVA_OPTS"))
    return " ".join(option for source in sources for option in HEAP_OPTION.findall(source))
