"""What a run has printed and its report repeats. output/transcribing.py fills it in."""

from dataclasses import dataclass, field
from functools import cache

from pyinfra.api import State


@dataclass(frozen=True)
class PlanLine:
    """A line of the plan. The plans of `patch` and `drill` have no topics."""

    topic: str
    text: str


@dataclass(frozen=True)
class FinishedStep:
    """A line with ✓ or ✗ in the run's output; `began` is a Unix time."""

    title: str
    began: float
    seconds: float
    passed: bool


@dataclass
class Transcript:
    """All texts are without colours, and have their secrets masked as on the terminal."""

    plan: list[PlanLine] = field(default_factory=list)
    # The plan that the run has printed later, because the hosts had changed.
    new_plan: list[PlanLine] = field(default_factory=list)
    steps: list[FinishedStep] = field(default_factory=list)
    warnings: list[str] = field(default_factory=list)
    errors: list[str] = field(default_factory=list)


@cache
def transcript_of(state: State) -> Transcript:
    return Transcript()
