"""Defines `Run`, the state that all steps share during one execution of a command."""

from collections.abc import Mapping
from contextlib import suppress
from functools import cached_property
from pathlib import Path
from typing import TYPE_CHECKING

from gevent import Timeout
from pyinfra.api import Inventory

from roles.agent.slots.environment import CONFIGURE_ACTIONS
from roles.app.artifact import read_artifact
from roles.app.packaged_actuator import refuse_open_actuator
from roles.app.spring import configured_values
from roles.engine.command import Command
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.origin import project_commit
from roles.engine.steps.deploy_lock import DeployLock
from roles.engine.steps.lock import FoundLock
from roles.engine.steps.run import RoleRun
from roles.engine.version import HOST_FORMAT
from roles.lb.static_files import read_static_folder
from roles.redis.own_data import OwnData, combined
from roles.redis.preflight import renewal_error
from roles.redis.run import RedisRun
from roles.redis.settings import supplied_password
from roles.redis.tls_plan import check_redis_certificate
from session_cluster.features.certificates.supplied import check_certificate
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
from session_cluster.shared.run.record import RunRecord
from session_cluster.shared.run.reported import Reports
from session_cluster.shared.run.shared_user import SharedUser

if TYPE_CHECKING:
    from session_cluster.features.migrations.desired import DesiredMigrations
    from session_cluster.shared.run.journeys import Journeys
    from session_cluster.shared.run.redis_history import RedisHistory

# The timeout for fetching the app servers' facts for the audit log, if they aren't cached yet.
AUDIT_SECONDS = 20


class Run(ClusterHosts, RoleRun[Settings, HostFacts]):
    """One execution of a command, with the hosts' facts and the desired state.

    Nothing in this object outlives the run, because all persistent state is on the hosts.
    """

    # The inventory's folder, if the command line names an inventory.
    project_folder: Path | None = None

    def __init__(self, inventory: Inventory, command: Command) -> None:
        """Build the cluster and, for a deploy, read the JAR; raises RefusedError."""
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
            refuse_open_actuator(artifact, settings, secrets)
            if settings.static_folder:
                ssh_keys = {host.data.get("ssh_key") or "" for host in inventory}
                refuse_served_secrets(
                    settings, read_static_folder(settings.static_folder), ssh_keys
                )
        if command.changes_hosts and settings.uses_redis:
            supplied_password(settings.redis_password_from, settings.local_secrets)
        self.redis = RedisRun(
            self, self.cluster.redis_group, self.used_redis, self._sets_up_redis, self._needed_data
        )
        stays = command.changes_hosts and not command.changes_revision
        self.decision = Decision(self, self.redis, artifact, secrets, stays)
        self.shared_user = SharedUser()
        self.record = RunRecord()
        self.reports = Reports(self.cluster, self.facts)
        self.lock = DeployLock(self)

    # These are imported late, because all imports of this module delay the request for the facts.

    @cached_property
    def migrations(self) -> "DesiredMigrations":
        from session_cluster.features.migrations.desired import DesiredMigrations

        return DesiredMigrations(self, self.decision)

    @cached_property
    def redis_history(self) -> "RedisHistory":
        from session_cluster.shared.run.redis_history import RedisHistory

        return RedisHistory(self, self.lease.id)

    @cached_property
    def journeys(self) -> "Journeys":
        from session_cluster.shared.run.journeys import Journeys

        return Journeys(self, self.command, self.decision, self.reports)

    @property
    def description(self) -> str:
        """A description of the run, such as "rollback of shop to what ran before".

        The description is written into the deploy lock, so it is built before this run holds the
        lock. Another run may still be changing the hosts at that time, so the hosts' facts must not
        be used.
        """
        settings = self.settings
        if self.command.installs_jar:
            return f"deploy of {settings.app_name} {self.decision.release}, {self.decision.profile}"
        if self.command.renews_passwords:
            return f"rotation of the passwords of {settings.app_name} for Redis"
        if self.command.rolls_back:
            return f"rollback of {settings.app_name} to {settings.release or 'what ran before'}"
        return f"{self.command.work} of {settings.app_name}"

    def _sets_up_redis(self, is_last: bool) -> bool:
        """Return whether any app server may send CONFIG commands to Redis when the app starts.

        Spring Session can send CONFIG to enable keyspace events, which needs extra ACL rights. The
        kit disables this feature unless the JAR or the settings enable it.

        `is_last` is true once the rollout has updated the app servers.
        """
        artifact, servers = self.decision.artifact, self.cluster.app
        # If this run skips an app server, assume that the skipped server sends CONFIG.
        if (artifact and artifact.sets_up_redis) or servers != self.cluster.every_app:
            return True
        for name in CONFIGURE_ACTIONS:
            actions = configured_values(name, *self.settings.given_properties)
            if any(action != "none" for action in actions):
                return True
        # Until the rollout has finished, the old JVMs count too. For example, a previous kit
        # version may have started them with the feature enabled.
        return not is_last and any(self.facts(server).sets_up_redis for server in servers)

    def _own_data(self) -> OwnData | None:
        """Return what the new release and the stored revisions keep in Redis besides sessions.

        A stored revision counts because its JVM may still run, and a rollback may start it again.
        """
        servers = map(self.facts, self.cluster.app)
        stored = [OwnData.parse(text) for each in servers for text in each.redis_data_of.values()]
        return combined([self.settings.own_data if self.decision.artifact else None, *stored])

    def _needed_data(self) -> OwnData | None:
        """Rights end only with a rollout to all servers, as a skipped server may still use them."""
        servers = self.cluster.app
        may_end = servers == self.cluster.every_app and any(map(self.needs_update, servers))
        return combined([self._own_data(), None if may_end else self.redis.installed_data()])

    def cache_prefixes(self) -> list[str]:
        """Return the key prefixes of the app's caches in Redis."""
        if listed := self.settings.redis_key_prefixes:
            return (self._own_data() or OwnData()).caches_under(listed)
        if self.redis.other_apps():
            return []
        has_redis = self.cluster.redis or self.settings.redis_address
        if not (has_redis and (self.settings.uses_redis or self.decision.restores_redis)):
            return []
        return sorted(data.caches) if (data := self._own_data()) else []

    def reported_cookie_names(self) -> set[str]:
        """Return the session cookie's names as JVMs have reported them, before or during a run."""
        slots = (slot for facts in self.first_facts.values() for slot in facts.slots)
        return {slot.cookie for slot in slots} | self.record.candidate_cookies

    def needs_update(self, server: Member) -> bool:
        """Return whether this run must start the desired revision on `server`.

        When Redis's passwords are rotated, every app server needs the update. The result is False
        for a host that isn't an app server.
        """
        facts = self.facts(server)
        is_done = facts.active and self.decision.is_desired(server, facts.slot("active"))
        return server in self.cluster.app and (self.command.renews_passwords or not is_done)

    def found_lock(self, member: Member) -> FoundLock:
        """Return a host's deploy lock.

        Raises RefusedError if commands don't run as root on the host, or if a newer kit version has
        written state that this version can't read.
        """
        self.require_root(member)
        facts = self.facts(member)
        if facts.host_format > HOST_FORMAT:
            raise RefusedError(
                f"{member.name} has the state of a newer kit (format {facts.host_format}; this "
                f"one knows {HOST_FORMAT}): install version {facts.kit_version} or later."
            )
        return FoundLock(facts.lock, facts.lock_age)

    def was_interrupted(self, member: Member) -> bool:
        """Return whether an interrupted run has left its lock or its `moved` marker on a host.

        A run creates the marker file `moved` on an app server when it updates that server, and
        deletes the file when it finishes.
        """
        facts = self.facts(member)
        return bool(facts.lock) or facts.moved

    def commit(self) -> str | None:
        """Return the Git commit of the operator's project or pipeline; None if unknown."""
        return project_commit(self.project_folder) if self.project_folder else None

    def versions(self) -> dict[str, str]:
        """Return the app's version by release: of the JAR, and of those that the servers had."""
        read = [self.first_facts[each] for each in self.cluster.app if each in self.first_facts]
        versions = {release: version for each in read for release, version in each.versions.items()}
        if (artifact := self.decision.artifact) and artifact.version:
            versions[self.decision.release] = artifact.version
        return versions

    def audit(self, has_succeeded: bool) -> Mapping[str, object]:
        """Return what ran before the run and what should run after it, for the audit log."""
        before, revision = dict[str, Mapping[str, str | None]](), None
        # A host may be unreadable, which may be why the run has failed. Log the run anyway.
        with suppress(RefusedError), Timeout(AUDIT_SECONDS, RefusedError):
            before = {server.name: self._before_run(server) for server in self.cluster.app}
            # The name may depend on the facts of Redis, for which a failed run shouldn't wait.
            if has_succeeded and self.command.changes_revision:
                revision = self.decision.revision
        after = {"release": self.decision.release, "profile": self.decision.profile}
        releases = {each["release"] for each in (*before.values(), after)}
        return {
            "from": before,
            "to": after,
            "revision": revision,
            "versions": {name: each for name, each in self.versions().items() if name in releases},
            "commit": self.commit(),
        }

    def _before_run(self, server: Member) -> Mapping[str, str | None]:
        first = self.first_facts.get(server) or self.facts(server)
        return {"release": first.release, "profile": first.profile or None}
