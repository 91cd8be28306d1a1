"""Shows the hardening files in --diff."""

from typing import cast

from roles.engine.installed_files import InstalledFile, plain_files
from roles.engine.member import Member
from session_cluster.features.baseline.declarations import BaselineSettings
from session_cluster.features.baseline.files import baseline_files
from session_cluster.rollout.extensions import Extensions
from session_cluster.shared.run.run import Run


def installed_files(run: Run, member: Member) -> list[InstalledFile]:
    return plain_files(baseline_files()) if cast(BaselineSettings, run.settings).baseline else []


EXTENSIONS = Extensions(installed_files=installed_files)
