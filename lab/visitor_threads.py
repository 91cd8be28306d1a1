"""Keeps visitors busy in the background, while a test or a benchmark changes their site."""

from collections.abc import Callable
from concurrent.futures import Future, ThreadPoolExecutor
from threading import Event
from typing import Self

MOST_VISITORS = 1000


class VisitorThreads:
    """Runs one thread per visitor until the `with` block ends, then raises their exceptions."""

    def __init__(self) -> None:
        self._pool, self._is_over = ThreadPoolExecutor(MOST_VISITORS), Event()
        self._loops: list[Future[None]] = []

    def __enter__(self) -> Self:
        return self

    def __exit__(self, error_type: type[BaseException] | None, *_: object) -> None:
        self._is_over.set()
        self._pool.shutdown()
        # An exception in the block is the more likely cause, so a visitor's must not replace it.
        if error_type is None:
            for loop in self._loops:
                loop.result()

    def repeat(
        self,
        visit: Callable[[], object],
        pause: float | Callable[[], float] = 0,
        first_pause: float | None = None,
        visits_at_end: bool = False,
    ) -> None:
        """Call `visit` after each pause, in seconds; with `visits_at_end`, also after the block."""

        def next_pause() -> float:
            return pause() if callable(pause) else pause

        def loop() -> None:
            seconds = next_pause() if first_pause is None else first_pause
            while not self._is_over.wait(seconds):
                visit()
                seconds = next_pause()
            if visits_at_end:
                visit()

        self._loops.append(self._pool.submit(loop))
