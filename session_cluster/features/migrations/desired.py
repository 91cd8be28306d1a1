"""Lists the database migrations of a deploy's JAR."""

import json
from collections.abc import Sequence
from functools import cache, cached_property

from roles.app.configuration import Configuration
from session_cluster.features.migrations.analysis.migration import Migration
from session_cluster.features.migrations.analysis.reading import Locations, read_migrations
from session_cluster.features.migrations.verdicts import Verdict, render_verdicts
from session_cluster.shared.run.decision import Decision
from session_cluster.shared.run.hosts import ClusterHosts


def render_list(migrations: Sequence[Migration]) -> str:
    return "".join(
        f"{json.dumps([each.key, each.name, each.file, each.checksum])}\n" for each in migrations
    )


class DesiredMigrations:
    """The migrations in the JAR that is being deployed.

    `read` searches the JAR at the given Flyway or Liquibase locations. An app reports its locations
    only after it has started, but the deploy is planned before the new release starts. This class
    therefore keeps two sets of locations:

    - `running` has the locations of the old release. The plan is based on these locations.
    - `reported` has the locations of the new release by server name, once that release has started.
      The list that is stored with the revision is based on these locations.
    """

    def __init__(self, hosts: ClusterHosts, decision: Decision) -> None:
        self._hosts, self._decision = hosts, decision
        self.read = cache(self._read)
        self.reported: dict[str, Locations] = {}
        # The comparison with the running revisions supplies these.
        self.verdicts: Sequence[Verdict] = ()

    @cached_property
    def running(self) -> Locations:
        servers = map(self._hosts.facts, self._hosts.cluster.app)
        return tuple(dict.fromkeys(each for facts in servers for each in facts.locations))

    def _read(self, locations: Locations) -> Sequence[Migration]:
        if not (artifact := self._decision.artifact):
            return ()
        configuration = Configuration(artifact, self._hosts.settings, self._decision.secrets)
        return read_migrations(artifact, configuration, locations)

    def planned(self) -> Sequence[Migration]:
        return self.read(self.running)

    def unplanned(self, server: str) -> list[Migration]:
        """Return the migrations that are missing from the plan.

        The plan covers only the old release's locations. The new release on `server` may have
        reported additional locations.
        """
        known = {each.file for each in self.planned()}
        found = self.read(self.reported.get(server, self.running))
        return [each for each in found if each.file not in known and not each.doubt]

    def files(self, server: str) -> dict[str, str]:
        """Return the files to store with the new revision on `server`, as contents by file name."""
        locations = self.reported.get(server, self.running)
        return {
            "migrations": render_list(self.read(locations)),
            "locations": "".join(f"{each}\n" for each in locations),
            "verdicts": render_verdicts(self.verdicts),
        }
