"""What a run's test visitors know of each other, because they all log in as the same user.

An app may limit each user's sessions, as with Spring Security's maximumSessions. A further login is
then refused, or ends the oldest session.
"""

from collections.abc import Callable
from dataclasses import dataclass
from functools import cache

from session_cluster.shared.run.run import Run


@dataclass
class SharedUser:
    """The journey's user, during one run."""

    # The journeys that test visitors have begun; each may have logged in.
    logins: int = 0
    # Logs out the visitors who keep a session between steps, and returns whether there were any.
    free_sessions: Callable[[], bool] = lambda: False


@cache
def shared_user_of(run: Run) -> SharedUser:
    return SharedUser()
