"""The limits of a JAR, its configuration and the journey. docs/apps.md and journey.md list them."""

from typing import Any

from roles.engine.value_limits import MOST_LEVELS

MB = 10**6
JAR_SIZE, UNPACKED_SIZE = 2000 * MB, 4000 * MB
# The list of a JAR's files stays in memory.
MOST_FILES, LIST_SIZE = 200_000, 32 * MB
CLASS_SIZE = 16 * MB
CONFIGURATION_SIZE, MOST_CONFIGURATION_FILES = 4 * MB, 1000
MIGRATION_SIZE, ALL_MIGRATIONS_SIZE = 8 * MB, 32 * MB
JOURNEY_SIZE, MOST_STEPS = 1 * MB, 1000
# For the configuration, a changelog and the journey.
MOST_VALUES = 100_000
# The characters that placeholders may add to a property.
MOST_REPLACED = 10_000


class LimitError(Exception):
    """Input is beyond a limit; the text is what was expected, such as "at most 4 MB"."""


def check_size(size: int, limit: int) -> None:
    if size > limit:
        raise LimitError(f"at most {limit // MB:,} MB")


def check_depth(depth: int) -> None:
    if depth > MOST_LEVELS:
        raise LimitError(f"at most {MOST_LEVELS} levels of nesting")


class Allowance:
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
        """Count nested data as if each value had its own line, with its full name.

        So a shared part counts each time it is used. `name` is the length of the data's own name.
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
