"""The codes by which the kit decides about a failure. The wording of a reason is only printed."""

from enum import Enum


class Code(Enum):
    """The kinds of failure that the kit treats differently. The library sends the first four."""

    # Only a fix of a class in the running release makes the sessions movable.
    CLASS_OBSTACLE = "CLASS_OBSTACLE"
    REDIS_FAILURE = "REDIS_FAILURE"
    # In a handover: some sessions can't move, and all others can.
    SESSION_OBSTACLE = "SESSION_OBSTACLE"
    # In a handover: the receiver wouldn't get the visitors' cookies.
    OTHER_COOKIE = "OTHER_COOKIE"
    OPEN_REQUESTS = "OPEN_REQUESTS"
    STILL_STARTING = "STILL_STARTING"
    OTHER = "OTHER"


def code_named(name: str) -> Code:
    return Code.__members__.get(name, Code.OTHER)
