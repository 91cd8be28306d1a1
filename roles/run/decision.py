"""The target state of a run, decided once per stage from the hosts' surveys."""

from collections.abc import Mapping
from typing import cast

from pyinfra.api.state import StateStage

from roles.app.artifact import Artifact
from roles.app.facts import Revision, SlotFacts
from roles.app.files import (
    app_fingerprint,
    render_environment,
    render_properties,
    render_unit,
    revision_name,
)
from roles.app.java import choose_java
from roles.app.revisions import revision_to_go_back_to, revision_to_stay_with
from roles.app.settings import Profile
from roles.engine.member import Member
from roles.redis.tls.plan import trusted_authority
from roles.run.inventory import ClusterHosts
from roles.run.readings import Readings

# Replaces the server in a revision's name, which is the same on all servers.
ANY_SERVER = Member("any", "0.0.0.0")
# Until the Java package is installed, or if its Java is in an unusual place.
ANY_JAVA = "/usr/bin/java"


class Decision:
    """The release, the session profile and the app servers' files.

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

    def is_desired(self, member: Member, slot: SlotFacts) -> bool:
        """Return whether a slot has started from the files that its server should run."""
        survey = self.readings.survey(member)
        if not survey.is_intact(slot) or slot.store != self.profile:
            return False
        if self.artifact is None:
            return slot.revision == self.revision_of(member)
        environment, properties, unit = self.app_files(member).values()
        # For a unit of format 2, the facts cover only its command.
        command = "".join(line for line in unit.splitlines(True) if line.startswith("ExecStart="))
        return slot.fingerprint in (
            app_fingerprint(environment, properties, text, self.release) for text in (unit, command)
        )
