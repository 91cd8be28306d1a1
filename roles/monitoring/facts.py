"""Facts about the timer that writes metrics."""

from dataclasses import dataclass

from roles.engine.facts import text


@dataclass(frozen=True)
class MonitoringFacts:
    """The checksum of its files, or "stopped"."""

    metrics: str | None = text()
