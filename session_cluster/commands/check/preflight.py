"""Finds the problems that the JAR and the settings show before the app starts."""

import re
import subprocess
from collections.abc import Iterator

from roles.app.artifact import Artifact
from roles.app.dependencies import keeps_own_sessions, own_session_store, session_starters
from roles.engine.errors import RefusedError
from roles.profile import Profile
from session_cluster.commands.check.databases import configuration_of
from session_cluster.commands.check.processes import PROGRAMS, program
from session_cluster.commands.check.report import Finding
from session_cluster.commands.init.database import LOCK_ADVICE, job_sentences
from session_cluster.shared.cluster.database import ddl_warnings
from session_cluster.shared.cluster.jar_checks import refuse_packaged_contradictions
from session_cluster.shared.cluster.journey import proves_sessions
from session_cluster.shared.cluster.redis_use import cache_changes, factory_changes
from session_cluster.shared.cluster.settings import Settings


def refuse_unsafe_start(artifact: Artifact, settings: Settings) -> None:
    """Raise RefusedError if the app can't run here, or would use another Redis."""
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


def findings(artifact: Artifact, settings: Settings, servers: int) -> Iterator[Finding]:
    """Yield the findings for a site with so many app servers; 0 is an unknown number."""
    for problem in job_sentences(artifact, configuration_of(settings), servers):
        yield Finding("job", problem, LOCK_ADVICE, severity="warning")
    for warning in ddl_warnings(artifact, settings):
        problem, _, fix = warning.partition(". ")
        yield Finding("database", f"{problem}.", fix, severity="warning")
    if keeps_own_sessions(artifact):
        problem = f"The app stores its sessions with {own_session_store(artifact)}, not in Redis."
        yield Finding("redis", problem, "Deploy it in sticky.", severity="warning")
    elif starters := session_starters(artifact):
        problem = "The app has no Spring Session, so it can't run in clustered."
        yield Finding("redis", problem, f"Add {' and '.join(starters)} to its build.")
    if not keeps_own_sessions(artifact):
        # A factory may be for another profile. If it is used, the journey fails too.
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
