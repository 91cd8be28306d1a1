"""The target state of a run, decided once per stage from the hosts' surveys."""

from collections.abc import Collection, Mapping
from typing import cast

from pyinfra.api.state import StateStage

from roles.app.artifact import Artifact
from roles.app.facts import Revision
from roles.app.files import (
    app_fingerprint,
    render_environment,
    render_properties,
    render_unit,
    revision_name,
)
from roles.app.java import choose_java
from roles.app.settings import Profile
from roles.engine.member import Member
from roles.lb.balancing import Affinity
from roles.redis.tls.plan import trusted_authority
from roles.roll.plan import RollPlan, batch_and_kept, plan_roll
from roles.roll.revisions import revision_to_go_back_to, revision_to_stay_with
from roles.roll.server_state import ServerState, server_state
from roles.roll.side_by_side import ports_beside
from roles.run.inventory import ClusterHosts
from roles.run.readings import Readings

# Replaces the server in a revision's name, which is the same on all servers.
ANY_SERVER = Member("any", "0.0.0.0")
# Until the Java package is installed, or if its Java is in an unusual place.
ANY_JAVA = "/usr/bin/java"


class Decision:
    """The release, the session profile, the app servers' files and the roll.

    Only a deploy has an `artifact` and the app's `secrets`. With `stays`, each server keeps its
    revision.
    """

    def __init__(
        self,
        hosts: ClusterHosts,
        readings: Readings,
        artifact: Artifact | None,
        secrets: Mapping[str, str],
        stays: bool = False,
    ) -> None:
        self.hosts, self.readings = hosts, readings
        self.artifact, self.secrets, self.stays = artifact, secrets, stays
        self._targets: dict[StateStage, Revision] = {}
        self._plans: dict[StateStage, RollPlan] = {}
        # Servers on which the release could not start next to the running one.
        self._in_place = frozenset[str]()

    @property
    def _kept_revision(self) -> Revision:
        stage = self.hosts.stage
        if stage not in self._targets:
            cluster = self.hosts.cluster
            surveys = {server.name: self.readings.survey(server) for server in cluster.app}
            self._targets[stage] = (
                revision_to_stay_with(surveys, cluster.settings.session_profile)
                if self.stays
                else revision_to_go_back_to(surveys, cluster.settings.release)
            )
        return self._targets[stage]

    @property
    def release(self) -> str:
        """The release that every server should run; raises RefusedError if there is none."""
        return self._kept_revision.release if self.artifact is None else self.readings.asked_release

    @property
    def profile(self) -> Profile:
        """The session profile of every server; in a rollback that of the old revision."""
        if self.artifact is not None:
            return self.hosts.cluster.settings.session_profile
        return self._kept_revision.profile

    @property
    def actuator(self) -> str:
        """The Actuator URL of every server, as stored in its environment."""
        if self.artifact is not None:
            return self.hosts.cluster.settings.actuator.urls["actuator"]
        return self._kept_revision.actuator

    @property
    def revision(self) -> str:
        """The name of the release with its settings; raises RefusedError if there is none."""
        if self.artifact is None:
            return self._kept_revision.name
        files = self.app_files(ANY_SERVER)
        return revision_name(
            self.release, files["environment"], files["properties"], files["unit_text"]
        )

    def revision_of(self, member: Member) -> str:
        """Return the name of the revision that an app server should run."""
        return (self.readings.survey(member).revision or "") if self.stays else self.revision

    def redis_password(self) -> str | None:
        """Return the app's Redis password; None if there is none yet, or the app uses no Redis.

        Only a deploy uses the new password of a rotation, because it adds it to all Redis hosts.
        """
        uses_redis = self.profile == "clustered" or self.hosts.cluster.settings.uses_redis
        is_deploy = self.artifact is not None
        return self.readings.redis_password(to_come=is_deploy) if uses_redis else None

    def redis_authority(self) -> str:
        """Return the certificate authority of the kit's own Redis; "" if there is none yet."""
        cluster = self.hosts.cluster
        if not cluster.settings.own_redis_tls or not cluster.redis:
            return ""
        return trusted_authority(self.readings.survey(self.readings.redis_primary()).redis_tls)

    def app_files(self, member: Member) -> dict[str, str]:
        """Return an app server's environment, properties and unit.

        Only for a deploy: a rollback uses the files that the servers have kept.
        """
        cluster, artifact = self.hosts.cluster, cast(Artifact, self.artifact)
        return {
            "environment": render_environment(
                cluster,
                member,
                # Not part of a revision, which stays the same with a new password.
                None if member == ANY_SERVER else self.redis_password(),
                self.secrets,
                artifact,
                self.redis_authority(),
            ),
            "properties": render_properties(cluster),
            "unit_text": render_unit(cluster, self.java(member), self.release, artifact.name),
        }

    def java(self, member: Member) -> str:
        """Return the path of the configured Java on a host; for ANY_SERVER its package's name."""
        settings = self.hosts.cluster.settings
        if settings.java_command:
            return settings.java_command
        if member == ANY_SERVER:
            return settings.java_package
        return choose_java(settings, self.readings.survey(member), self.artifact).path or ANY_JAVA

    def app_fingerprint(self, member: Member) -> str:
        """Return the checksum of the files that an app server should run from.

        "" matches no server, so that it gets a turn.
        """
        if self.stays:
            # Every server gets a new password, which doesn't exist yet.
            return ""
        survey = self.readings.survey(member)
        is_at_second_port = survey.own_port not in (None, survey.port)
        if self.hosts.cluster.settings.restarts == "in_place" and is_at_second_port:
            # The server returns from the second port to its own.
            return ""
        if self.artifact is None:
            kept = {revision.name: revision.fingerprint for revision in survey.revisions}
            # Servers without the revision get a copy.
            return kept.get(self.revision, "")
        files = self.app_files(member)
        return app_fingerprint(
            files["environment"], files["properties"], files["unit_text"], self.release
        )

    def roll_plan(self) -> RollPlan:
        """Return the plan of the rolling restart; it is decided once per stage."""
        stage, cluster, survey = self.hosts.stage, self.hosts.cluster, self.readings.survey
        if stage not in self._plans:
            for member in cluster.members:
                self.readings.survey_or_error(member)
            self.redis_password()
        # All hosts call this at the same time: another one may have decided it meanwhile.
        if stage not in self._plans:
            affinity: Affinity = "cookie" if cluster.settings.sticky_by == "cookie" else "ip_hash"
            found = [survey(lb).balancing for lb in cluster.lb]
            batch, keep = batch_and_kept(cluster.settings, len(cluster.app))
            servers = self._server_states()
            surveys = {
                server.name: survey(server)
                for server in cluster.app
                if server.name not in self._in_place
            }
            resuming = {server.name for server in servers if server.resumes}
            beside = ports_beside(cluster.settings, surveys, resuming)
            self._plans[stage] = plan_roll(
                self.profile, servers, affinity, found, batch, keep, beside
            )
        return self._plans[stage]

    def restart_in_place(self, names: Collection[str]) -> None:
        """Plan a turn for servers on which the release can't run next to the current one."""
        if not self._in_place.issuperset(names):
            self._in_place = self._in_place.union(names)
            del self._plans[self.hosts.stage]

    def _server_states(self) -> list[ServerState]:
        survey, cluster = self.readings.survey, self.hosts.cluster
        sent_to = frozenset[str]().union(*(survey(lb).sends_to for lb in cluster.lb))
        return [
            server_state(server, survey(server), self.app_fingerprint(server), sent_to)
            for server in cluster.app
        ]
