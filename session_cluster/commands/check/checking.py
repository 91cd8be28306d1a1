"""Runs the parts of a check in their order."""

from pathlib import Path
from tempfile import TemporaryDirectory
from time import monotonic

import click

from roles.app.artifact import read_artifact
from roles.profile import Profile
from session_cluster.commands.check import preflight
from session_cluster.commands.check.previous import try_previous
from session_cluster.commands.check.redis import local_redis
from session_cluster.commands.check.report import Report
from session_cluster.commands.check.scratch import scratch_password
from session_cluster.commands.check.stages import Stages
from session_cluster.commands.init.app import description
from session_cluster.shared.cluster.database_urls import address, database_name, password_in
from session_cluster.shared.cluster.secrets import app_secrets, journey_secrets, secrets_in_settings
from session_cluster.shared.cluster.settings import Settings


def check_app(settings: Settings, servers: int, previous: Settings | None) -> Report:
    """Check an app; raises RefusedError if that is not possible.

    `servers` is the number of the site's app servers, or 0. `previous` has the previous JAR.
    """
    began, artifact = monotonic(), read_artifact(settings.jar)
    secrets = [*journey_secrets(settings.journey).values()]
    for each in filter(None, (settings, previous)):
        found = app_secrets(each)
        secrets += [*map(found.__getitem__, each.app_secrets), *secrets_in_settings(each)]
        preflight.refuse_unsafe_start(read_artifact(each.jar), each)
    if url := settings.scratch_database_url:
        secrets += [scratch_password(settings), password_in(url)]
        click.echo(f"Using the scratch database {database_name(url)} at {address(url)}.", err=True)
    report = Report(description(artifact), secrets)
    report.add(preflight.findings(artifact, settings, servers))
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
