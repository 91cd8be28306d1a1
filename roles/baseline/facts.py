"""Facts about the hardening of a host."""

from dataclasses import dataclass

from roles.engine.facts import text


@dataclass(frozen=True)
class BaselineFacts:
    """`baseline` is the checksum of the configuration files that harden sshd and the kernel.

    The value is None if the hardening isn't installed for this app.
    """

    baseline: str | None = text()
