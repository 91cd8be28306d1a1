"""Runs a function only once, even if the greenlets of several hosts need its result."""

from collections.abc import Callable
from functools import cache, partial
from typing import Generic, TypeVar

from gevent import Greenlet, spawn

from roles.engine.errors import RefusedError

Result = TypeVar("Result")
Owner = TypeVar("Owner")


class Once(Generic[Result]):
    """Starts a function in a greenlet, and gives its result to every caller of `get`."""

    def __init__(self, work: Callable[[], Result]) -> None:
        # `_try` returns a RefusedError instead of raising it, because gevent prints a traceback for
        # any exception that ends a greenlet.
        self._job: Greenlet[..., Result | RefusedError] = spawn(_try, work)

    def get(self) -> Result:
        """Wait for the function, and return its result or re-raise its RefusedError."""
        result = self._job.get()
        if isinstance(result, RefusedError):
            raise result
        return result


def once(work: Callable[[Owner], Result]) -> Callable[[Owner], Result]:
    """Cache a function's result per argument. Concurrent callers share a single execution."""
    start = cache(lambda owner: Once(partial(work, owner)))
    return lambda owner: start(owner).get()


def _try(work: Callable[[], Result]) -> Result | RefusedError:
    try:
        return work()
    except RefusedError as error:
        return error
