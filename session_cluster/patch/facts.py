"""Facts about a host's updates, which scripts/parts/updates.sh prints."""

import re
from dataclasses import dataclass

from roles.engine.facts import all_of, flag, text

# Installing these restarts a role's service, or replaces files that it loads later.
PACKAGES = {
    "lb": re.compile("nginx|keepalived"),
    "app": re.compile("-(jre|jdk)"),
    "redis": re.compile("^redis"),
}


@dataclass(frozen=True)
class Updates:
    """The packages to update, and what earlier updates still need."""

    packages: tuple[str, ...] = all_of("update")
    # The version of Redis among them.
    redis_version: str | None = text()
    needs_reboot: bool = flag()
    # The roles whose processes use files that have been replaced.
    outdated: tuple[str, ...] = all_of()
    # A run has begun with this host, and hasn't seen it healthy again.
    unfinished: bool = flag()

    @property
    def is_due(self) -> bool:
        return self != Updates()

    @property
    def will_reboot(self) -> bool:
        return self.needs_reboot or any(name.startswith("linux-image") for name in self.packages)

    def replaces(self, role: str) -> bool:
        return any(map(PACKAGES[role].search, self.packages))

    def restarts(self, role: str) -> bool:
        return self.needs_reboot or role in self.outdated

    def interrupts(self, role: str) -> bool:
        """Return whether a role is known to restart; a new library only shows after the update."""
        return self.will_reboot or self.restarts(role) or self.replaces(role)
