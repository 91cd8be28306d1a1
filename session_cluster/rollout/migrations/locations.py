"""Reads a JAR's migrations at the locations that the running app has reported."""

from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from functools import cache

from roles.app.configuration import Configuration
from roles.app.migrations.migration import Migration
from roles.app.migrations.reading import Locations, read_migrations
from session_cluster.rollout.migrations.stored import render_list
from session_cluster.shared.run.run import Run


@dataclass(frozen=True)
class DesiredMigrations:
    """The migrations of a deploy's JAR.

    The plan knows only where the running release has its own. Once the new one has started, its
    `reported` locations count for the list that is stored with it.
    """

    read: Callable[[Locations], Sequence[Migration]]
    running: Locations = ()
    reported: dict[str, Locations] = field(default_factory=dict)

    def planned(self) -> Sequence[Migration]:
        return self.read(self.running)

    def unplanned(self, server: str) -> list[Migration]:
        """Return those that a server's app has turned out to have."""
        known = {each.file for each in self.planned()}
        found = self.read(self.reported.get(server, self.running))
        return [each for each in found if each.file not in known and not each.doubt]

    def files(self, server: str) -> dict[str, str]:
        """Return the content of a revision's files about them."""
        locations = self.reported.get(server, self.running)
        return {
            "migrations": render_list(self.read(locations)),
            "locations": "".join(f"{each}\n" for each in locations),
        }


@cache
def desired_migrations(run: Run) -> DesiredMigrations:
    @cache
    def read(locations: Locations) -> Sequence[Migration]:
        if not (artifact := run.decision.artifact):
            return ()
        configuration = Configuration(artifact, run.settings, run.decision.secrets)
        return read_migrations(artifact, configuration, locations)

    running = (each for server in run.cluster.app for each in run.facts(server).locations)
    return DesiredMigrations(read, tuple(dict.fromkeys(running)))
