"""Provides the current time, sleeping and polling."""

import time
from collections.abc import Callable

# The minimum and maximum of the normal pause between two checks, in seconds. `Clock.rest` adds
# extra time to this pause if a check took 0.1 s or more.
MIN_PAUSE, MAX_PAUSE = 0.02, 0.2


class Clock:
    """The host's clock."""

    def now(self) -> float:
        """Return the Unix time."""
        return time.time()

    def sleep(self, seconds: float) -> None:
        time.sleep(seconds)

    def wait_for(self, condition: Callable[[], object], seconds: float, pause: float = 0) -> bool:
        """Poll a condition, at least once; return False if it is still false after `seconds`.

        A fixed `pause` replaces `rest` where visitors wait too.
        """
        deadline = self.now() + seconds
        while True:
            began = self.now()
            if condition():
                return True
            if self.now() >= deadline:
                return False
            if pause:
                self.sleep(pause)
            else:
                self.rest(began)

    def rest(self, check_began: float) -> None:
        """Sleep between two checks. The slower the last check was, the longer the pause.

        Frequent expensive checks would take CPU time from the process that the caller waits for.
        """
        took = self.now() - check_began
        pause = min(MIN_PAUSE + 10 * took, MAX_PAUSE)
        self.sleep(pause + (3 * took if took >= 0.1 else 0))
