"""Decides which revision (a release plus its settings) the app servers should run.

The decision is based on the hosts' facts, and is made once per pyinfra stage: first for planning
the steps, and again for executing them.
"""

from collections.abc import Mapping

from pyinfra.api.state import StateStage

from roles.agent.slots.facts import Revision, SlotFacts
from roles.agent.slots.fingerprint import app_fingerprint
from roles.app.artifact import Artifact
from roles.app.facts import AppFacts
from roles.app.files import render_environment, render_properties, render_unit, revision_name
from roles.app.java import java_path
from roles.app.revisions import (
    ORIGINAL,
    UnclearTargetError,
    require_running_revision,
    rollback_target_revision,
)
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.lb.static_files import StaticFolder, read_static_folder
from roles.profile import Profile
from roles.redis.run import RedisRun
from roles.redis.tls_plan import trusted_ca
from session_cluster.shared.cluster.peers import app_peers
from session_cluster.shared.history.reading import read_history
from session_cluster.shared.history.targets import rollback_targets
from session_cluster.shared.history.wording import target_lines
from session_cluster.shared.run.hosts import ClusterHosts
from session_cluster.shared.run.restoration import Restoration

# A dummy server for computing a revision's name. The name is a hash of the rendered configuration
# files, and must not depend on a real server's address.
ANY_SERVER = Member("any", "0.0.0.0")


class Decision:
    """The desired release, session profile and configuration files of the app servers.

    Only the `deploy` command passes an `artifact` (the JAR) and the app's `secrets`. If `stays` is
    true, each server keeps its current revision, as for the `patch` command.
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
        self._restorations: dict[StateStage, Restoration] = {}

    @property
    def new_artifact(self) -> Artifact:
        """The JAR to install. Only the steps of a deploy may use this property."""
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
            is_rotation = self.redis.run.command.renews_passwords
            needs_clustered = is_rotation and not settings.has_own_data
            self._targets[stage] = (
                require_running_revision(all_facts, settings.session_profile, needs_clustered)
                if self.stays
                else self._rollback_target(all_facts)
            )
        return self._targets[stage]

    def _rollback_target(self, all_facts: Mapping[str, AppFacts]) -> Revision:
        try:
            return rollback_target_revision(all_facts, self.hosts.settings.release)
        except UnclearTargetError as error:
            if not error.choices:
                raise
            entries = read_history(self.hosts, self.hosts.cluster.app).entries
            lines = target_lines(rollback_targets(error.choices, all_facts, entries))
            advice = f"{error} Name one of these with --data release=NAME:"
            raise RefusedError("\n".join([advice, *lines])) from None

    @property
    def restores_revision(self) -> bool:
        """Whether this is a manual rollback to a stored revision."""
        return self.redis.run.command.rolls_back and self.hosts.settings.release != ORIGINAL

    @property
    def restores_redis(self) -> bool:
        """Whether a rollback restores a revision that uses Redis, whatever the settings say."""
        if not self.restores_revision:
            return False
        revision, servers = self.kept_revision, map(self.hosts.facts, self.hosts.cluster.app)
        has_data = any(revision.name in each.redis_data_of for each in servers)
        return revision.profile.in_redis or has_data

    @property
    def restoration(self) -> Restoration:
        """The secrets of the restored revision. Use this property only if `restores_revision`."""
        stage = self.hosts.stage
        if stage not in self._restorations:
            self._restorations[stage] = Restoration(self.hosts, self.kept_revision)
        return self._restorations[stage]

    @property
    def release(self) -> str:
        """The release that every server should run; raises RefusedError if there is none."""
        return self.kept_revision.release if self.artifact is None else self.hosts.desired_release

    @property
    def profile(self) -> Profile:
        """The desired session profile. A rollback uses the profile of the revision it restores."""
        if self.artifact is not None:
            return self.hosts.settings.session_profile
        return self.kept_revision.profile

    @property
    def revision(self) -> str:
        """The name of the desired revision; raises RefusedError if there is none."""
        if self.artifact is None:
            return self.kept_revision.name
        environment, properties, unit = self.revision_files(ANY_SERVER).values()
        return revision_name(self.release, environment, properties, unit)

    @property
    def static_folder(self) -> StaticFolder | None:
        """The static files on the control machine; None unless this is a deploy with such files."""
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

        During an unfinished password rotation, some Redis hosts may not accept the new password
        yet, so this method returns the old password. The exception is the `deploy` command, which
        gets the new password because it adds that password to all Redis hosts.
        """
        uses_redis = self.profile.in_redis or self.hosts.settings.uses_redis or self.restores_redis
        is_deploy = self.artifact is not None
        return self.redis.password(to_come=is_deploy) if uses_redis else None

    def redis_ca(self) -> str:
        """Return the CA of the kit's own Redis; "" if there is none yet."""
        cluster = self.hosts.cluster
        if not cluster.settings.own_redis_tls or not cluster.redis:
            return ""
        return trusted_ca(self.hosts.facts(self.redis.primary()).redis_tls)

    def revision_files(self, member: Member) -> dict[str, str]:
        """Render an app server's environment file, properties and systemd unit.

        Only a deploy may call this method. A rollback uses the files that are stored on the
        servers.
        """
        settings, artifact = self.hosts.settings, self.new_artifact
        # The files for ANY_SERVER are hashed into the revision's name. Leave the password out of
        # those files, so that a new password doesn't change the name.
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
        """Return the path of the configured Java on a host.

        For ANY_SERVER, return the setting java_command or java_package instead, which doesn't
        depend on the host.
        """
        settings = self.hosts.settings
        if member == ANY_SERVER:
            return settings.java_command or settings.java_package
        return java_path(settings, self.hosts.facts(member), self.artifact)

    def is_desired(self, member: Member, slot: SlotFacts) -> bool:
        """Return whether a slot was started with the desired release and configuration files.

        A slot is one of the two JVM instances of an app server.
        """
        facts = self.hosts.facts(member)
        if not facts.is_intact(slot) or slot.profile != self.profile:
            return False
        if self.artifact is None:
            return slot.revision == self.revision_of(member) and not (
                self.restores_revision and self.restoration.has_replaced_secrets(member, slot)
            )
        environment, properties, unit = self.revision_files(member).values()
        return slot.fingerprint == app_fingerprint(environment, properties, unit, self.release)
