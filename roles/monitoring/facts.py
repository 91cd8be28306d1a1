"""Facts about the timer that writes metrics."""

from dataclasses import dataclass

from roles.engine.facts import text


@dataclass(frozen=True)
class MonitoringFacts:
    """`metrics` is the checksum of the script that writes the metrics and of its systemd units.

    The value is "stopped" if the timer isn't active, and None if the script isn't installed.
    """

    metrics: str | None = text()
