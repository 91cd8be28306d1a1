"""One run of the kit: its hosts, their surveys and the decisions."""

import os
from collections.abc import Mapping
from functools import cache
from time import monotonic
from typing import Literal

from gevent import Timeout
from pyinfra.api.inventory import Inventory

from roles.app.artifact import read_artifact
from roles.app.jar_checks import refuse_packaged_contradictions
from roles.app.old_boot import version_error
from roles.certificates.given import check_certificate
from roles.configuration.control_environment import app_secrets, journey_secrets
from roles.engine.failures import stop_at_failures
from roles.engine.lock import FoundLock, Lock
from roles.engine.member import Member
from roles.engine.run import EngineRun
from roles.errors import RefusedError
from roles.hosts.preflight import not_root
from roles.redis.preflight import renewal_error
from roles.redis.settings import given_password
from roles.redis.tls.plan import check_redis_certificate
from roles.reports.facts import Check
from roles.run.decision import Decision
from roles.run.inventory import ClusterHosts
from roles.run.readings import Readings
from roles.version import HOST_FORMAT

# How long the audit log may wait for hosts that haven't been surveyed yet.
AUDIT_SECONDS = 20
Work = Literal["deploy", "rollback", "rotation", "drain", "patch", "drill", "status"]


class Run(ClusterHosts, EngineRun):
    """A run, with the hosts' surveys and the decisions.

    Nothing here outlives the run: all state is on the hosts.
    """

    def __init__(self, inventory: Inventory, work: Work) -> None:
        """Read the cluster, and a deploy's artifact; raises RefusedError."""
        super().__init__(inventory)
        self.work: Work = work
        settings = self.cluster.settings
        self.lock_wait = settings.lock_wait
        # For the report: the health checks from this machine, and the exercises of a drill.
        self.checks: list[Check] = []
        self.exercises: list[dict[str, object]] = []
        if work == "rotation" and (error := renewal_error(self.cluster)):
            raise RefusedError(error)
        if work != "status":
            # Missing secrets and wrong files are refused before any host is contacted.
            journey_secrets(settings.journey)
            check_certificate(settings)
            check_redis_certificate(self.cluster)
        if work in ("deploy", "rotation") and settings.release:
            raise RefusedError(
                "release is only for `session-cluster rollback`: a deploy installs app_jar."
            )
        secrets: dict[str, str] = {}
        artifact, asked_release = None, settings.release
        if work == "deploy":
            artifact = read_artifact(settings.jar)
            refuse_packaged_contradictions(artifact, settings)
            if error := version_error(artifact, self.cluster):
                raise RefusedError(error)
            asked_release = artifact.release(settings.release_label)
            secrets = app_secrets(settings.app_secrets)
        if work != "status" and settings.uses_redis:
            given_password(settings.redis_password_from, os.environ)
        self.readings = Readings(self, asked_release)
        stays = work in ("rotation", "drain", "patch", "drill")
        self.decision = Decision(self, self.readings, artifact, secrets, stays)

    @property
    def description(self) -> str:
        """Describe the run without the hosts' surveys, which may still change."""
        settings = self.cluster.settings
        if self.work == "deploy":
            return f"deploy of {settings.app_name} {self.decision.release}, {self.decision.profile}"
        if self.work == "rotation":
            return f"rotation of the passwords of {settings.app_name} for Redis"
        if self.work in ("drain", "patch", "drill"):
            return f"{self.work} of {settings.app_name}"
        return f"{self.work} of {settings.app_name} to {settings.release or 'what ran before'}"

    def needs_update(self, server: Member) -> bool:
        """Return whether a host is an app server that has yet to start the desired revision."""
        survey = self.readings.survey(server)
        is_done = survey.active and self.decision.is_desired(server, survey.slot("active"))
        return server in self.cluster.app and (self.work == "rotation" or not is_done)

    def found_lock(self, member: Member) -> FoundLock:
        """Return a host's lock; raises RefusedError if commands don't run as root there."""
        survey = self.readings.survey(member)
        if reason := not_root(survey):
            raise RefusedError(f"{member.name}: {reason}")
        if survey.host_format > HOST_FORMAT:
            raise RefusedError(
                f"{member.name} has the state of a newer kit (format {survey.host_format}; this "
                f"one knows {HOST_FORMAT}): install version {survey.kit_version} or later."
            )
        return FoundLock(survey.lock, survey.lock_age)

    def was_interrupted(self, member: Member) -> bool:
        """Return whether an interrupted run has left its lock, or the mark of an updated server."""
        survey = self.readings.survey(member)
        return bool(survey.lock) or survey.moved

    def forget(self, member: Member) -> None:
        """Discard a host's survey, because the host has changed."""
        self.readings.forget_survey(member)

    def audit(self) -> Mapping[str, object]:
        """Return each server's previous release and profile, and the new ones."""
        try:
            with Timeout(AUDIT_SECONDS, RefusedError):
                before = {
                    server.name: {"release": first.release, "profile": first.sessions}
                    for server in self.cluster.app
                    for first in [self.readings.first.get(server) or self.readings.survey(server)]
                }
        except RefusedError:
            # The run may have failed because a host can't be read.
            before = {}
        after = {"release": self.decision.release, "profile": self.decision.profile}
        return {"from": before, "to": after}

    def after_end(self, failure: str | None) -> None:
        """Run the operator's after_deploy command."""
        # Here, because it imports this module.
        from roles.hooks.steps import after_deploy

        after_deploy(self, failure)

    def note_check(self, member: Member, check: str, began: float, passed: bool) -> None:
        """Record a health check that has just ended; `began` is from the monotonic clock."""
        self.checks.append(Check(member.name, check, round(monotonic() - began, 2), passed))

    def report(self, lock: Lock, failure: str | None, has_worked: bool) -> None:
        # Here, because it imports this module.
        from roles.reports.steps import write_report

        write_report(self, lock, failure, has_worked)


@cache
def run_of(inventory: Inventory, work: Work) -> Run:
    """Return the run of a pyinfra inventory; all its hosts share one."""
    stop_at_failures(inventory.state)
    return Run(inventory, work)
