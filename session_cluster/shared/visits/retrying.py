"""Repeats a health check as long as its error may be temporary."""

from collections.abc import Callable
from dataclasses import dataclass, field
from time import monotonic

from gevent import Timeout, sleep
from tenacity import (
    RetryCallState,
    Retrying,
    retry_if_exception,
    stop_after_attempt,
    stop_after_delay,
    wait_fixed,
)

from session_cluster.shared.visits.walk import StepFailedError

RETRY_SECONDS = 0.5
# A failing check gets at least this many attempts, even if its timeout has expired. On a small,
# busy host, the first request to a new JVM may use up the whole timeout and leave no time to retry.
MIN_ATTEMPTS = 3
# The retry interval while the app may still be starting. During that time, even a rejected login is
# retried. Many failed logins could make the app lock the test user's account, so this interval is
# longer than RETRY_SECONDS.
STARTING_RETRY_SECONDS = 3


@dataclass
class RetryResult:
    """The result of a health check after all attempts."""

    # The error message, or None if the check has passed.
    failed: str | None = None
    # Informational messages to print, for example that the check needed several attempts.
    said: list[str] = field(default_factory=list)
    has_timed_out: bool = False
    error: StepFailedError | None = None


def keep_trying(
    check: str,
    seconds: int,
    setting: str,
    attempt: Callable[[], None],
    is_starting: bool = False,
    before_retry: Callable[[], None] = lambda: None,
) -> RetryResult:
    """Retry a check until it passes or times out, as long as its error may be temporary.

    A 5xx or a missing response counts as temporary, because a new JVM still has to connect to Redis
    and JIT-compile its code. Other errors are retried only if `is_starting` is true. `setting` is
    the name of the timeout's setting, for the error message.
    """
    errors: list[str] = []

    def keep_error(state: RetryCallState) -> None:
        assert state.outcome is not None
        errors.append(str(state.outcome.exception()))

    def pause(duration: float) -> None:
        sleep(duration)
        before_retry()

    trying = Retrying(
        stop=stop_after_delay(seconds) & stop_after_attempt(MIN_ATTEMPTS),
        wait=wait_fixed(STARTING_RETRY_SECONDS if is_starting else RETRY_SECONDS),
        retry=retry_if_exception(
            lambda error: isinstance(error, StepFailedError) and (error.is_retryable or is_starting)
        ),
        before_sleep=keep_error,
        sleep=pause,
        reraise=True,
    )
    began = monotonic()
    try:
        trying(within, seconds, attempt)
    except StepFailedError as error:
        tried = f"tried {len(errors) + 1} times in {monotonic() - began:.0f} s"
        times = f"; {tried} ({setting} is {seconds} s)" if errors else ""
        return RetryResult(
            f"{check}: {error}{times}", has_timed_out=error.is_retryable, error=error
        )
    if not errors:
        return RetryResult()
    attempt_number = len(errors) + 1
    return RetryResult(
        said=[f"passed on attempt {attempt_number}; last error: {check}: {errors[-1]}"]
    )


def within(seconds: int, attempt: Callable[[], None]) -> None:
    """Call `attempt` with an overall timeout of twice `seconds`.

    httpx's own timeouts aren't enough, because they restart at each read. A response that trickles
    in would never time out.

    If the overall timeout interrupts a request, httpx converts the TimeoutError into an ordinary
    httpx timeout exception. Callers can therefore handle both timeouts in the same way.
    """
    with Timeout(2 * seconds, TimeoutError(f"not complete after {2 * seconds} s")):
        attempt()
