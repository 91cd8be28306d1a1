"""Works on several hosts at once, and collects what goes wrong."""

from collections.abc import Callable, Iterable
from typing import TypeVar

from gevent.pool import Group

from session_cluster.rollout.model import Problem

Item = TypeVar("Item")


def problems_of(work: Callable[[Item], Problem | None], items: Iterable[Item]) -> list[Problem]:
    """Work on all items at the same time."""
    return [problem for problem in Group().map(work, items) if problem]
