"""Decides which TTLs fit the timeout that is stored in a session."""

import re
from dataclasses import dataclass

from tests.verify.expectations import MAX_CLOCK_DIFFERENCE

# Spring's indexed repository keeps an expired session's hash this long, for expiry listeners.
INDEXED_EXTRA_SECONDS = 300
# The kit's Java library stores this timeout, Integer.MAX_VALUE, if the app sets zero or less.
NEVER = 2**31 - 1
# The TTL of a key that doesn't expire.
NO_EXPIRY = -1
JAVA_INTEGER = re.compile(rb"\xac\xed\x00\x05sr\x00\x11java\.lang\.Integer.*xp(.{4})", re.DOTALL)
# A number as text or JSON, which Jackson may wrap with its type.
NUMBER = re.compile(rb'(?:\["java\.lang\.(?:Integer|Long)", ?)?"?(-?\d{1,10})"?]?')


def stored_seconds(value: bytes) -> int | None:
    """Decode a session's field maxInactiveInterval; None if the serializer is unknown."""
    if java := JAVA_INTEGER.fullmatch(value):
        return int.from_bytes(java[1], signed=True)
    number = NUMBER.fullmatch(value)
    return int(number[1]) if number else None


@dataclass(frozen=True)
class SessionTimeout:
    """A session's timeout, or None if it is unreadable, and session_timeout if it is set."""

    seconds: int | None
    configured: int | None
    is_indexed: bool = False

    def allows(self, ttl: int) -> bool:
        if self.seconds is None:
            return ttl > 0
        if self.seconds < 0:
            return ttl == NO_EXPIRY or ttl > 0
        return 0 < ttl <= self._longest_ttl(self.seconds)

    @property
    def ttls(self) -> str:
        """Describe the TTLs that `allows` accepts."""
        if self.seconds is None or self.seconds < 0:
            return "more than 0 s"
        return f"1 to {self._longest_ttl(self.seconds)} s, as the timeout is {self.seconds} s"

    @property
    def remark(self) -> str:
        """Name the timeout; "" if it is the one in the settings."""
        if self.seconds == self.configured and self.configured:
            return ""
        if self.seconds is None:
            return "; its timeout was not compared, because the app's serializer is unknown"
        own = "never expires" if self._is_endless else f"has a timeout of {self.seconds} s"
        if self.configured is None:
            return f"; it {own}"
        return f"; it {own}, although session_timeout is {self.configured} s"

    @property
    def _is_endless(self) -> bool:
        return self.seconds is not None and not 0 <= self.seconds < NEVER

    def _longest_ttl(self, seconds: int) -> int:
        # The app computes the expiry with its own clock, and either clock may be off.
        tolerance = 2 * MAX_CLOCK_DIFFERENCE
        return seconds + tolerance + (INDEXED_EXTRA_SECONDS if self.is_indexed else 0)
