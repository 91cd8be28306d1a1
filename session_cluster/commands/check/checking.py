"""Runs `session-cluster check`: inspects the JAR and the settings, then tests the running app."""

import re
import subprocess
from collections.abc import Callable, Iterator
from pathlib import Path
from tempfile import TemporaryDirectory
from time import monotonic

import click

from roles.app.artifact import Artifact, read_artifact
from roles.app.dependencies import keeps_own_sessions, missing_session_starters, own_session_store
from roles.engine.errors import RefusedError
from roles.profile import Profile
from session_cluster.commands.check.databases import configuration_of
from session_cluster.commands.check.processes import PROGRAMS, program
from session_cluster.commands.check.redis import local_redis
from session_cluster.commands.check.report import Finding, Report
from session_cluster.commands.check.scratch import scratch_password
from session_cluster.commands.check.stages import Stages
from session_cluster.commands.init.app import description
from session_cluster.commands.init.database import LOCK_ADVICE, unlocked_job_warnings
from session_cluster.shared.cluster.database_urls import address, database_name, password_in
from session_cluster.shared.cluster.jar_checks import refuse_packaged_contradictions
from session_cluster.shared.cluster.journey import proves_sessions
from session_cluster.shared.cluster.redis_use import cache_changes, factory_changes
from session_cluster.shared.cluster.secrets import app_secrets, journey_secrets, secrets_in_settings
from session_cluster.shared.cluster.settings import Settings


def check_app(
    settings: Settings,
    servers: int,
    previous: Settings | None,
    try_previous: Callable[[Settings, Stages], bool],
) -> Report:
    """Check an app and return the report; raises RefusedError if the check can't run.

    `servers` is the number of the site's app servers, or 0 if unknown. `previous` holds the
    settings for the previous release, if the user has passed that release's JAR with --previous.
    `try_previous` tests that release, and returns whether the new release has started.
    """
    began, artifact = monotonic(), read_artifact(settings.jar)
    secrets = [*journey_secrets(settings.journey).values()]
    for each in filter(None, (settings, previous)):
        found = app_secrets(each)
        secrets += [*map(found.__getitem__, each.app_secrets), *secrets_in_settings(each)]
        _refuse_unsafe_start(read_artifact(each.jar), each)
    if url := settings.scratch_database_url:
        secrets += [scratch_password(settings), password_in(url)]
        click.echo(f"Using the scratch database {database_name(url)} at {address(url)}.", err=True)
    report = Report(description(artifact), secrets)
    report.add(_findings_before_start(artifact, settings, servers))
    with TemporaryDirectory(prefix="session-cluster-check-") as name:
        folder = Path(name).resolve()
        with local_redis(settings, folder, artifact.sets_up_redis) as redis:
            stages = Stages(settings, report, redis, folder)
            if previous is None or try_previous(previous, stages):
                stages.run(Profile.STICKY)
                if stages.has_spring_session:
                    stages.run(Profile.CLUSTERED)
            report.add(redis.refusals())
    report.seconds = round(monotonic() - began, 1)
    return report


def _refuse_unsafe_start(artifact: Artifact, settings: Settings) -> None:
    """Raise RefusedError if the app can't run on this machine or would bypass the local Redis."""
    clustered = settings.model_copy(update={"session_profile": Profile.CLUSTERED})
    refuse_packaged_contradictions(artifact, clustered)
    java = {name: program(name) for name in PROGRAMS}["java"]
    printed = subprocess.run([java, "-version"], capture_output=True, text=True, check=False)
    version = re.search(r'version "(?:1\.)?(\d+)', printed.stderr)
    if version and int(version[1]) < (artifact.java or 0):
        raise RefusedError(
            f"{artifact.path.name} is built for Java {artifact.java}, but {java} is Java "
            f"{version[1]}: set JAVA_HOME to a newer JDK."
        )


def _findings_before_start(
    artifact: Artifact, settings: Settings, servers: int
) -> Iterator[Finding]:
    """Yield the findings that need no running app. `servers` is as in `check_app`."""
    for problem in unlocked_job_warnings(artifact, configuration_of(settings), servers):
        yield Finding("job", problem, LOCK_ADVICE, severity="warning")
    if keeps_own_sessions(artifact):
        problem = f"The app stores its sessions with {own_session_store(artifact)}, not in Redis."
        yield Finding("redis", problem, "Deploy it in sticky.", severity="warning")
    elif starters := missing_session_starters(artifact):
        problem = "The app has no Spring Session, so it can't run in clustered."
        fix = f"To use clustered, add {' and '.join(starters)} to its build."
        is_needed = settings.session_profile.in_redis
        yield Finding("redis", problem, fix, severity="error" if is_needed else "warning")
    if not keeps_own_sessions(artifact):
        # Problems with a Redis connection factory that the app defines are only warnings, because
        # the factory may belong to an inactive Spring profile. If a faulty factory is active, the
        # test requests will fail later in the check.
        for change in factory_changes(artifact, settings):
            yield Finding("redis", change.problem, change.fix, severity="warning")
        for change in cache_changes(artifact, settings):
            yield Finding("redis", change.problem, change.fix)
    if not proves_sessions(settings.journey):
        yield Finding(
            "journey",
            "The journey checks nothing that a visitor has entered, so most problems stay hidden.",
            "Set `journey` to a login and the steps that change the session: docs/journey.md.",
            severity="warning",
        )
