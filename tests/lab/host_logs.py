"""Read the logs of a lab's hosts for the report of a failed test."""

from collections.abc import Iterable, Iterator

from lab.errors import LabError
from tests.lab.rig import APP, Rig

LINES = 30
WIDTH = 300
LOGS = {
    "lb": "cat /var/log/nginx/*error.log",
    "app": f"journalctl -q -o cat -u {APP} | grep -E ' (WARN|ERROR) |Exception'",
    "redis": f"tail -qn {LINES // 2} /var/log/redis/redis-*.log",
}


def rigs_among(fixtures: Iterable[object]) -> Iterator[Rig]:
    """Yield the labs among a test's fixtures and their `rig` attributes, each once."""
    found = [
        fixture if isinstance(fixture, Rig) else getattr(fixture, "rig", None)
        for fixture in fixtures
    ]
    yield from {rig.topology.name: rig for rig in found if isinstance(rig, Rig)}.values()


def last_lines(rig: Rig) -> str:
    """Return the end of each host's log, or the error if it can't be read."""
    parts = []
    for host in rig.topology.hosts:
        try:
            lines = rig.run(host.name, f"{LOGS[host.group]} | tail -n {LINES} | cut -c 1-{WIDTH}")
        except LabError as error:
            lines = f"{error}\n"
        parts.append(f"{host.name}:\n{lines}")
    return "".join(parts)
