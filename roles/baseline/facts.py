"""Facts about the hardening of a host."""

from dataclasses import dataclass

from roles.engine.facts import text


@dataclass(frozen=True)
class BaselineFacts:
    """The checksum of the hardening files for sshd and the kernel."""

    baseline: str | None = text()
