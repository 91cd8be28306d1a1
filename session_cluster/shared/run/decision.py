"""The target state of a run, decided once per stage from the hosts' facts."""

from collections.abc import Mapping

from pyinfra.api.state import StateStage

from roles.agent.slots.fingerprint import app_fingerprint
from roles.app.artifact import Artifact
from roles.app.facts import Revision, SlotFacts
from roles.app.files import render_environment, render_properties, render_unit, revision_name
from roles.app.java import java_path
from roles.app.revisions import ORIGINAL, revision_to_go_back_to, revision_to_stay_with
from roles.engine.member import Member
from roles.lb.static_files import StaticFolder, read_static_folder
from roles.profile import Profile
from roles.redis.run import RedisRun
from roles.redis.tls_plan import trusted_ca
from session_cluster.shared.cluster.peers import app_peers
from session_cluster.shared.run.hosts import ClusterHosts

# Replaces the server in a revision's name, which is the same on all servers.
ANY_SERVER = Member("any", "0.0.0.0")


class Decision:
    """The release, the session profile and the app servers' files.

    Only a deploy has an `artifact` and the app's `secrets`. With `stays`, each server keeps its
    revision.
    """

    def __init__(
        self,
        hosts: ClusterHosts,
        redis: RedisRun,
        artifact: Artifact | None,
        secrets: Mapping[str, str],
        stays: bool = False,
    ) -> None:
        self.hosts, self.redis = hosts, redis
        self.artifact, self.secrets, self.stays = artifact, secrets, stays
        self._targets: dict[StateStage, Revision] = {}

    @property
    def new_artifact(self) -> Artifact:
        """The JAR, for steps that only a deploy has."""
        assert self.artifact is not None
        return self.artifact

    @property
    def kept_revision(self) -> Revision:
        stage, settings = self.hosts.stage, self.hosts.settings
        if settings.release == ORIGINAL and not self.stays:
            return Revision(ORIGINAL, ORIGINAL, "", settings.session_profile)
        if stage not in self._targets:
            cluster = self.hosts.cluster
            all_facts = {server.name: self.hosts.facts(server) for server in cluster.app}
            self._targets[stage] = (
                revision_to_stay_with(all_facts, cluster.settings.session_profile)
                if self.stays
                else revision_to_go_back_to(all_facts, cluster.settings.release)
            )
        return self._targets[stage]

    @property
    def release(self) -> str:
        """The release that every server should run; raises RefusedError if there is none."""
        return self.kept_revision.release if self.artifact is None else self.hosts.desired_release

    @property
    def profile(self) -> Profile:
        """The session profile of every server; in a rollback that of the old revision."""
        if self.artifact is not None:
            return self.hosts.settings.session_profile
        return self.kept_revision.profile

    @property
    def actuator(self) -> str:
        """The Actuator URL of every server, as stored in its environment."""
        if self.artifact is not None:
            return self.hosts.settings.actuator.urls["actuator"]
        return self.kept_revision.actuator

    @property
    def revision(self) -> str:
        """The name of the release with its settings; raises RefusedError if there is none."""
        if self.artifact is None:
            return self.kept_revision.name
        environment, properties, unit = self.app_files(ANY_SERVER).values()
        return revision_name(self.release, environment, properties, unit)

    @property
    def static_folder(self) -> StaticFolder | None:
        """The static files on this machine; only a deploy reads them."""
        folder = self.hosts.settings.static_folder
        return read_static_folder(folder) if folder and self.artifact else None

    @property
    def static(self) -> str:
        """The version of the revision's static files; "" if it has none."""
        if self.artifact is not None:
            return self.static_folder.version if self.static_folder else ""
        kept = [self.hosts.facts(server).static_of for server in self.hosts.cluster.app]
        return max((versions.get(self.revision, "") for versions in kept if versions), default="")

    def revision_of(self, member: Member) -> str:
        return (self.hosts.facts(member).revision or "") if self.stays else self.revision

    def redis_password(self) -> str | None:
        """Return the app's Redis password; None if there is none yet, or the app uses no Redis.

        Only a deploy uses the new password of a rotation, because it adds it to all Redis hosts.
        """
        uses_redis = self.profile.in_redis or self.hosts.settings.uses_redis
        is_deploy = self.artifact is not None
        return self.redis.password(to_come=is_deploy) if uses_redis else None

    def redis_ca(self) -> str:
        """Return the CA of the kit's own Redis; "" if there is none yet."""
        cluster = self.hosts.cluster
        if not cluster.settings.own_redis_tls or not cluster.redis:
            return ""
        return trusted_ca(self.hosts.facts(self.redis.primary()).redis_tls)

    def app_files(self, member: Member) -> dict[str, str]:
        """Return an app server's environment, properties and unit.

        Only for a deploy: a rollback uses the files that the servers have kept.
        """
        settings, artifact = self.hosts.settings, self.new_artifact
        # Not part of a revision, which stays the same with a new password.
        password = None if member == ANY_SERVER else self.redis_password()
        peers = app_peers(self.hosts.cluster, password, self.redis_ca())
        return {
            "environment": render_environment(
                settings, member, peers, self.secrets, artifact, self.static
            ),
            "properties": render_properties(settings),
            "unit_text": render_unit(settings, self.java(member), self.release, artifact.name),
        }

    def java(self, member: Member) -> str:
        """Return the path of the configured Java on a host; for ANY_SERVER its package's name."""
        settings = self.hosts.settings
        if member == ANY_SERVER:
            return settings.java_command or settings.java_package
        return java_path(settings, self.hosts.facts(member), self.artifact)

    def is_desired(self, member: Member, slot: SlotFacts) -> bool:
        """Return whether a slot has started from the files that its server should run."""
        facts = self.hosts.facts(member)
        if not facts.is_intact(slot) or slot.profile != self.profile:
            return False
        if self.artifact is None:
            return slot.revision == self.revision_of(member)
        environment, properties, unit = self.app_files(member).values()
        # For a unit of format 2, the facts cover only its command.
        command = "".join(line for line in unit.splitlines(True) if line.startswith("ExecStart="))
        return slot.fingerprint in (
            app_fingerprint(environment, properties, text, self.release) for text in (unit, command)
        )
