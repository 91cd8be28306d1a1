"""The failures of a rollout's steps."""

from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import TypeVar

from gevent.pool import Group

from session_cluster.rollout.model import Step

Item = TypeVar("Item")


@dataclass(frozen=True)
class Problem:
    """A step's failure on a host."""

    host: str
    reason: str
    lines: tuple[str, ...] = ()
    # If the other method may succeed: a reason against a second JVM, or "" if one is needed.
    obstacle: str | None = None
    # Why a release stays although its watch has failed.
    stays: str | None = None
    # The host has declined a handover or a stop, and serves as before.
    is_refusal: bool = False
    # The sessions for which a slot that should stop keeps running.
    staying: int = 0


class StepError(Exception):
    """A step has failed on some hosts."""

    def __init__(self, step: Step, problems: list[Problem]) -> None:
        self.step, self.problems = step, problems


def problems_of(work: Callable[[Item], Problem | None], items: Iterable[Item]) -> list[Problem]:
    """Work on all items at the same time."""
    return [problem for problem in Group().map(work, items) if problem]
