"""One run of the kit: its hosts, their facts and the decisions."""

from collections.abc import Mapping

from gevent import Timeout
from pyinfra.api import Inventory

from roles.agent.slots.environment import CONFIGURE_ACTIONS
from roles.app.artifact import read_artifact
from roles.app.spring import configured_values
from roles.certificates.supplied import check_certificate
from roles.engine.command import Command
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.steps.lock import FoundLock
from roles.engine.steps.run import RoleRun
from roles.engine.version import HOST_FORMAT
from roles.lb.static_files import read_static_folder
from roles.redis.preflight import renewal_error
from roles.redis.run import RedisRun
from roles.redis.settings import supplied_password
from roles.redis.tls_plan import check_redis_certificate
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.cluster.jar_checks import refuse_packaged_contradictions, version_error
from session_cluster.shared.cluster.secrets import (
    app_secrets,
    journey_secrets,
    refuse_served_secrets,
)
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.run.decision import Decision
from session_cluster.shared.run.hosts import ClusterHosts

# How long the audit log may wait for hosts that haven't been read yet.
AUDIT_SECONDS = 20


class Run(ClusterHosts, RoleRun[Settings, HostFacts]):
    """A run, with the hosts' facts and the decisions.

    Nothing here outlives the run: all state is on the hosts.
    """

    def __init__(self, inventory: Inventory, command: Command) -> None:
        """Read the cluster, and a deploy's artifact; raises RefusedError."""
        super().__init__(inventory)
        self.command = command
        settings = self.settings
        self.lock_wait, self.checks_health = settings.lock_wait, not command.changes_hosts
        if command.renews_passwords and (error := renewal_error(self.cluster.redis_group)):
            raise RefusedError(error)
        if command.changes_hosts:
            # Missing secrets and wrong files are refused before any host is contacted.
            journey_secrets(settings.journey)
            check_certificate(settings)
            check_redis_certificate(self.cluster.redis_group)
        if command.revision in ("new", "same") and settings.release:
            raise RefusedError(
                "release is only for `session-cluster rollback`: a deploy installs app_jar."
            )
        secrets: dict[str, str] = {}
        artifact, self.desired_release = None, settings.release
        if command.installs_jar:
            artifact = read_artifact(settings.jar)
            refuse_packaged_contradictions(artifact, settings)
            if error := version_error(artifact, self.cluster):
                raise RefusedError(error)
            self.desired_release = artifact.release(settings.release_label)
            secrets = app_secrets(settings)
            if settings.static_folder:
                ssh_keys = {host.data.get("ssh_key") or "" for host in inventory}
                refuse_served_secrets(
                    settings, read_static_folder(settings.static_folder), ssh_keys
                )
        if command.changes_hosts and settings.uses_redis:
            supplied_password(settings.redis_password_from, settings.local_secrets)
        self.redis = RedisRun(self, self.cluster.redis_group, self.used_redis, self._sets_up_redis)
        stays = command.changes_hosts and not command.changes_revision
        self.decision = Decision(self, self.redis, artifact, secrets, stays)

    @property
    def description(self) -> str:
        """Describe the run without the hosts' facts, which may still change."""
        settings = self.settings
        if self.command.installs_jar:
            return f"deploy of {settings.app_name} {self.decision.release}, {self.decision.profile}"
        if self.command.renews_passwords:
            return f"rotation of the passwords of {settings.app_name} for Redis"
        if self.command.goes_back:
            return f"rollback of {settings.app_name} to {settings.release or 'what ran before'}"
        return f"{self.command.work} of {settings.app_name}"

    def _sets_up_redis(self, is_last: bool) -> bool:
        """Return whether an app server may configure Redis when it starts.

        Servers that an earlier kit deployed do. After the rollout (`is_last`), only the JAR, the
        settings and servers that were left out of the run count.
        """
        artifact, servers = self.decision.artifact, self.cluster.app
        if (artifact and artifact.sets_up_redis) or servers != self.cluster.every_app:
            return True
        for name in CONFIGURE_ACTIONS:
            actions = configured_values(name, *self.settings.given_properties)
            if any(action != "none" for action in actions):
                return True
        return not is_last and any(self.facts(server).sets_up_redis for server in servers)

    def needs_update(self, server: Member) -> bool:
        """Return whether a host is an app server that has yet to start the desired revision."""
        facts = self.facts(server)
        is_done = facts.active and self.decision.is_desired(server, facts.slot("active"))
        return server in self.cluster.app and (self.command.renews_passwords or not is_done)

    def found_lock(self, member: Member) -> FoundLock:
        """Return a host's lock; raises RefusedError if commands don't run as root there."""
        self.require_root(member)
        facts = self.facts(member)
        if facts.host_format > HOST_FORMAT:
            raise RefusedError(
                f"{member.name} has the state of a newer kit (format {facts.host_format}; this "
                f"one knows {HOST_FORMAT}): install version {facts.kit_version} or later."
            )
        return FoundLock(facts.lock, facts.lock_age)

    def was_interrupted(self, member: Member) -> bool:
        """Return whether an interrupted run has left its lock, or the mark of an updated server."""
        facts = self.facts(member)
        return bool(facts.lock) or facts.moved

    def audit(self) -> Mapping[str, object]:
        """Return each server's previous release and profile, and the new ones."""
        try:
            with Timeout(AUDIT_SECONDS, RefusedError):
                before = {server.name: self._before_run(server) for server in self.cluster.app}
        except RefusedError:
            # The run may have failed because a host can't be read.
            before = {}
        after = {"release": self.decision.release, "profile": self.decision.profile}
        return {"from": before, "to": after}

    def _before_run(self, server: Member) -> Mapping[str, object]:
        first = self.first_facts.get(server) or self.facts(server)
        return {"release": first.release, "profile": first.profile or None}
