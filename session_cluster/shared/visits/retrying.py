"""Repeats a health check as long as its error may be temporary."""

from collections.abc import Callable
from dataclasses import dataclass, field
from time import monotonic
from typing import ParamSpec

from gevent import Timeout, sleep

from session_cluster.shared.visits.walk import StepFailedError

RETRY_SECONDS = 0.5
# A failing check gets at least this many attempts, even if its timeout has expired. On a small,
# busy host, the first request to a new JVM may use up the whole timeout and leave no time to retry.
MIN_ATTEMPTS = 3
# The retry interval while the app may still be starting. During that time, even a rejected login is
# retried. Many failed logins could make the app lock the test user's account, so this interval is
# longer than RETRY_SECONDS.
STARTING_RETRY_SECONDS = 3

Arguments = ParamSpec("Arguments")


@dataclass
class Verdict:
    """The result of a check after all attempts."""

    check: str
    # Why the check has failed, or None if it has passed.
    reason: str | None = None
    error: StepFailedError | None = None
    # Informational messages to print, for example that the check needed several attempts.
    said: list[str] = field(default_factory=list)

    @property
    def failed(self) -> str | None:
        """The error message with the check's name, or None if the check has passed."""
        return self.reason and f"{self.check}: {self.reason}"


def keep_trying(
    check: str,
    seconds: int,
    setting: str,
    attempt: Callable[[], None],
    is_starting: bool = False,
    before_retry: Callable[[], None] = lambda: None,
    prefix: str = "",
) -> Verdict:
    """Retry a check until it passes or times out, as long as its error may be temporary.

    A 5xx or a missing response counts as temporary, because a new JVM still has to connect to Redis
    and JIT-compile its code. Other errors are retried only if `is_starting` is true. `setting` is
    the name of the timeout's setting, for the error message. `prefix` precedes each error.
    """
    began, attempts, said = monotonic(), 1, list[str]()
    while error := error_of(within, seconds, attempt):
        elapsed = monotonic() - began
        is_over = attempts >= MIN_ATTEMPTS and elapsed >= seconds
        if is_over or not (error.is_retryable or is_starting):
            times = f"; tried {attempts} times in {elapsed:.0f} s ({setting} is {seconds} s)"
            return Verdict(check, f"{prefix}{error}{times if attempts > 1 else ''}", error)
        attempts += 1
        said = [f"passed on attempt {attempts}; last error: {check}: {prefix}{error}"]
        sleep(STARTING_RETRY_SECONDS if is_starting else RETRY_SECONDS)
        before_retry()
    return Verdict(check, said=said)


def error_of(
    steps: Callable[Arguments, object], *args: Arguments.args, **kwargs: Arguments.kwargs
) -> StepFailedError | None:
    """Call a function that sends steps of a journey; return its error instead of raising it."""
    try:
        steps(*args, **kwargs)
    except StepFailedError as error:
        return error
    return None


def within(seconds: int, attempt: Callable[[], None]) -> None:
    """Call `attempt` with an overall timeout of twice `seconds`.

    httpx's own timeouts aren't enough, because they restart at each read. A response that trickles
    in would never time out.

    If the overall timeout interrupts a request, httpx converts the TimeoutError into an ordinary
    httpx timeout exception. Callers can therefore handle both timeouts in the same way.
    """
    with Timeout(2 * seconds, TimeoutError(f"not complete after {2 * seconds} s")):
        attempt()
