"""Calculates the app's maximum heap size from the JVM options."""

import re

from roles.app.configuration import JVM_VARIABLES
from roles.app.settings import AppSettings

SIZE = re.compile(r"(?:-Xmx|-XX:MaxHeapSize=)([0-9]+)([kKmMgGtT]?)")
PERCENTAGE = re.compile(r"-XX:MaxRAMPercentage=([0-9]+(?:\.[0-9]*)?)")
BYTES = {"": 1, "k": 2**10, "m": 2**20, "g": 2**30, "t": 2**40}


def _last_matching_option(pattern: re.Pattern[str], *options: str) -> re.Match[str] | None:
    words = (word.strip("'\"") for word in reversed(" ".join(options).split()))
    return next(filter(None, map(pattern.fullmatch, words)), None)


def heap_mb(settings: AppSettings, memory_mb: int) -> int:
    """Return the maximum heap in MB on a host. As in the JVM, -Xmx overrides any percentage."""
    environment = {**settings.app_environment, **settings.env_file_variables}
    from_variables = (environment.get(name, "") for name in JVM_VARIABLES)
    if size := _last_matching_option(SIZE, *from_variables, settings.app_java_opts):
        return int(size[1]) * BYTES[size[2].lower()] // BYTES["m"]
    # Look for MaxRAMPercentage only in app_java_opts. In a variable such as JAVA_TOOL_OPTIONS, the
    # option has no effect: the systemd unit overrides it with the setting app_heap_percent.
    option = _last_matching_option(PERCENTAGE, settings.app_java_opts)
    return int(memory_mb * (float(option[1]) if option else settings.app_heap_percent) / 100)
