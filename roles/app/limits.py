"""Size limits for a JAR, its configuration, and the journey (a test visitor's requests).

docs/apps.md and docs/journey.md list the limits.
"""

from typing import Any

from roles.engine.value_limits import MOST_LEVELS

MB = 10**6
JAR_SIZE, UNPACKED_SIZE = 2000 * MB, 4000 * MB
# The maximum number of entries and bytes in a JAR's ZIP directory, which the kit loads into memory.
MOST_FILES, LIST_SIZE = 200_000, 32 * MB
CLASS_SIZE = 16 * MB
CONFIGURATION_SIZE, MOST_CONFIGURATION_FILES = 4 * MB, 1000
MIGRATION_SIZE, ALL_MIGRATIONS_SIZE = 8 * MB, 32 * MB
JOURNEY_SIZE, MOST_STEPS = 1 * MB, 1000
# The maximum number of values in the configuration, in a Liquibase changelog, or in the journey.
MOST_VALUES = 100_000
# The maximum number of characters that resolving placeholders may add to a property.
MAX_PLACEHOLDER_CHARACTERS = 10_000


class LimitError(Exception):
    """An input exceeds a limit. The message states the limit, such as "at most 4 MB"."""


def check_size(size: int, limit: int) -> None:
    if size > limit:
        raise LimitError(f"at most {limit // MB:,} MB")


def check_depth(depth: int) -> None:
    if depth > MOST_LEVELS:
        raise LimitError(f"at most {MOST_LEVELS} levels of nesting")


class SizeBudget:
    """Counts values and their characters, and raises LimitError as soon as there are too many."""

    def __init__(self, size: int) -> None:
        self._limit, self._values, self._size = size, 0, 0

    def spend(self, values: int, size: int = 0) -> None:
        self._values += values
        self._size += size
        if self._values > MOST_VALUES:
            raise LimitError(f"at most {MOST_VALUES:,} values")
        check_size(self._size, self._limit)

    def measure(self, data: Any, depth: int = 0, name: int = 0) -> None:
        """Count nested data as if it were flattened to one `full.name=value` line per value.

        Shared data, such as the target of a YAML alias, therefore counts each time it is used.
        `name` is the total length of the keys that lead to `data`.
        """
        check_depth(depth)
        self.spend(1, name + _length(data))
        if isinstance(data, dict):
            for key, value in data.items():
                self.measure(value, depth + 1, name + _length(key))
        elif isinstance(data, list | tuple):
            for value in data:
                self.measure(value, depth + 1, name)


def _length(value: object) -> int:
    return len(value) if isinstance(value, str | bytes) else 0
