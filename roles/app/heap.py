"""Calculates the app's maximum heap size from the JVM options."""

import re

from roles.app.configuration import JVM_VARIABLES
from roles.app.settings import AppSettings

SIZE = re.compile(r"(?:-Xmx|-XX:MaxHeapSize=)([0-9]+)([kKmMgGtT]?)")
PERCENTAGE = re.compile(r"-XX:MaxRAMPercentage=([0-9]+(?:\.[0-9]*)?)")
BYTES = {"": 1, "k": 2**10, "m": 2**20, "g": 2**30, "t": 2**40}


def _last_matching_option(pattern: re.Pattern[str], options: str) -> re.Match[str] | None:
    words = (word.strip("'\"") for word in reversed(options.split()))
    return next(filter(None, map(pattern.fullmatch, words)), None)


def heap_mb_with(options: str, memory_mb: int) -> int | None:
    """Return the maximum heap in MB on a host; None if no option sets it.

    As in the JVM, -Xmx overrides any percentage.
    """
    if size := _last_matching_option(SIZE, options):
        return int(size[1]) * BYTES[size[2].lower()] // BYTES["m"]
    percentage = _last_matching_option(PERCENTAGE, options)
    return int(memory_mb * float(percentage[1]) / 100) if percentage else None


def heap_mb(settings: AppSettings, memory_mb: int) -> int:
    """Return the maximum heap in MB that the settings give the app on a host."""
    environment = {**settings.app_environment, **settings.env_file_variables}
    from_variables = (environment.get(name, "") for name in JVM_VARIABLES)
    from_unit = f"-XX:MaxRAMPercentage={settings.app_heap_percent}"
    options = " ".join([*from_variables, from_unit, settings.app_java_opts])
    return heap_mb_with(options, memory_mb) or 0
