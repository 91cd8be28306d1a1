"""Facts about the timer that writes metrics."""

from dataclasses import dataclass

from roles.engine.facts import text


@dataclass(frozen=True)
class MonitoringFacts:
    """`metrics` is the checksum of the script and its units, or "stopped" for a stopped timer."""

    metrics: str | None = text()
