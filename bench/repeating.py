"""Measures in rounds, and shows each round as a phase."""

from collections.abc import Callable
from itertools import count as counting
from typing import TypeVar

from bench.figures import Round
from lab.phases import Phases

Result = TypeVar("Result")


def repeat(phases: Phases, title: str, count: int, measure: Callable[[], Result]) -> list[Result]:
    """Measure `count` times and return the results."""
    results = []
    for number in range(count):
        with phases.phase(f"{title}, round {number + 1} of {count}"):
            results.append(measure())
    return results


def alternating(value: Callable[[], float], floor: Callable[[], float]) -> Callable[[], Round]:
    """Return a function that measures a value and its floor, in alternating order."""
    numbers = counting()

    def measure() -> Round:
        before = floor() if next(numbers) % 2 else None
        return Round(value(), floor() if before is None else before)

    return measure
