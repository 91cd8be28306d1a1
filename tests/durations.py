"""Reads and writes the tests' durations, which order and divide the work."""

from collections.abc import Mapping
from functools import cache
from pathlib import Path

import pytest

COMMITTED = Path(__file__).with_name("durations.txt")
UNIT = "tests/unit/"
# Estimates for tests that the file doesn't list, in seconds.
UNIT_TEST, THOROUGH_UNIT_TEST, OTHER_TEST = 0.1, 1.0, 40.0
# The file leaves out quicker unit tests, of which there are thousands.
SHORTEST = 0.5


def has_hosts(test: str) -> bool:
    """Return whether the test with that ID needs lab hosts."""
    return test.startswith("tests/lab/")


def as_text(durations: Mapping[str, float]) -> str:
    """Return the content of a file of durations."""
    return "".join(
        f"{seconds:.1f} {test}\n"
        for test, seconds in sorted(durations.items())
        if seconds >= SHORTEST or not test.startswith(UNIT)
    )


@cache
def _committed() -> dict[str, float]:
    lines = (line.split(" ", 1) for line in COMMITTED.read_text(encoding="utf-8").splitlines())
    return {test: float(seconds) for seconds, test in lines}


def seconds_of(item: pytest.Item) -> float:
    """Return how long a test probably takes, with its set-up and teardown."""
    of_unit_test = THOROUGH_UNIT_TEST if item.get_closest_marker("thorough") else UNIT_TEST
    estimate = of_unit_test if item.nodeid.startswith(UNIT) else OTHER_TEST
    return _committed().get(item.nodeid, estimate)
