"""Tracks the logins of a run's test visitors."""

from collections.abc import Callable
from dataclasses import dataclass


@dataclass
class SharedUser:
    """The state that all test visitors share, because they all log in as the same user.

    An app may limit each user's sessions, as with Spring Security's maximumSessions. A further
    login is then refused, or ends the oldest session.
    """

    # The number of journeys started so far. Each journey may include a login. If this number has
    # grown since a session last worked, another visitor's login may have ended that session.
    logins: int = 0
    # Logs out the test visitors that monitor their sessions throughout a rollout, so that the app
    # accepts another login. Returns True if there were any visitors to log out.
    free_sessions: Callable[[], bool] = lambda: False
