"""The figures. Each is measured in several rounds, and each round has its own floor."""

from collections.abc import Sequence
from dataclasses import dataclass
from statistics import median
from typing import Literal


@dataclass(frozen=True)
class Round:
    """A measured value, and the floor that was measured right before or after it."""

    value: float
    floor: float


@dataclass(frozen=True)
class Aim:
    """The goal for a figure's ratio: a maximum, or a minimum if `at_least` is set."""

    limit: float
    at_least: bool = False


@dataclass(frozen=True)
class Figure:
    """One line of the result; value, floor and ratio are medians over the rounds.

    The ratio is the median of the rounds' ratios, not the ratio of the medians, because a busy
    machine slows down value and floor of the same round alike.
    """

    name: str
    unit: Literal["s", "ms", "answers/s"]
    floor_name: str
    rounds: Sequence[Round]
    aim: Aim | None = None

    @property
    def value(self) -> float:
        """Return the median of the measured values."""
        return median(each.value for each in self.rounds)

    @property
    def floor(self) -> float:
        """Return the median of the floors."""
        return median(each.floor for each in self.rounds)

    @property
    def ratio(self) -> float:
        """Return the median of value divided by floor."""
        return median(each.value / each.floor for each in self.rounds)

    @property
    def met(self) -> bool | None:
        """Return whether the goal is met, or None if there is no goal."""
        if self.aim is None:
            return None
        return self.ratio >= self.aim.limit if self.aim.at_least else self.ratio <= self.aim.limit
