"""Tells the time, and waits."""

import time
from collections.abc import Callable

# The pause between two checks, unless they are slow.
LEAST_PAUSE, MOST_PAUSE = 0.02, 0.2


class Clock:
    """The host's clock."""

    def now(self) -> float:
        """Return the Unix time."""
        return time.time()

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    def wait_for(self, condition: Callable[[], object], seconds: float) -> bool:
        """Return whether a condition has become true in time; it is tried at least once."""
        deadline = self.now() + seconds
        while True:
            began = self.now()
            if condition():
                return True
            if self.now() >= deadline:
                return False
            self.rest(began)

    def rest(self, check_began: float) -> None:
        """Sleep until the next check. Slow checks would take CPU time from what they wait for."""
        took = self.now() - check_began
        pause = min(LEAST_PAUSE + 10 * took, MOST_PAUSE)
        self.sleep(pause + (3 * took if took >= 0.1 else 0))
