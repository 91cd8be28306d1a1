"""The facts and paths of an adoption."""

from dataclasses import dataclass

from roles.agent.facts import Found
from roles.engine.facts import by_name, fact, facts
from roles.engine.paths import AppPath, EnginePaths


@dataclass(frozen=True)
class FoundApp:
    """A running hand-started app: its memory in MB, and its dedicated systemd unit, if any."""

    mb: int
    unit: str = ""


def found_apps(found: Found) -> dict[int, FoundApp]:
    rows = (line.split() for line in found.get("old_app", ()))
    return {int(port): FoundApp(int(mb), *unit) for port, mb, *unit in rows}


@dataclass(frozen=True)
class AdoptionFacts:
    """The old apps on a host."""

    # The running apps by port, and the memory in MB that each stopped app has used.
    old_apps: dict[int, FoundApp] = facts(found_apps)
    old_stopped: dict[str, int] = by_name(read=int)
    has_general_firewall: bool = fact(bool, "firewall_files")


class AdoptionPaths(EnginePaths):
    """The systemd service of the guard."""

    guard_unit = AppPath("session-cluster-{app}-adoption.service")
    guard_unit_file = AppPath("/etc/systemd/system/session-cluster-{app}-adoption.service")
