"""The sections of docs/limits.md that the rollout's messages name."""

from enum import Enum


class Limit(Enum):
    """A section. In a message, it becomes the sentence that refers to the section."""

    STAY = "sessions-stay-on-the-old-release"
    UNKNOWN = "the-kit-cant-access-the-sessions"
    DRAIN_AFTER_SWAP = "sessions-drain-after-a-swap"
    NEW_VISITORS_FAIL = "new-visitors-would-fail-in-redis"
    CANNOT_MOVE = "a-swap-fails-because-sessions-cant-move"
    UNTESTED = "sessions-were-not-tested-for-redis"
    END = "sessions-end"
    END_IN_RESTART = "sessions-end-in-a-restart"
    END_AT_STOP = "sessions-end-when-their-jvm-is-stopped"
    SERVERS_LEAVE = "sessions-end-when-servers-leave-or-return"
    OUTDATED_COOKIE = "an-outdated-cookie-ends-a-session"
    LONG_DRAINING = "the-draining-doesnt-end"
    REHEARSAL = "the-rehearsal-misses-a-fault-or-is-skipped"

    def __str__(self) -> str:
        return f"See `session-cluster docs limits {self.value}`."
