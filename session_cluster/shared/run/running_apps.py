"""Reads how the releases that run on the servers are configured, including their JARs."""

from contextlib import suppress
from dataclasses import dataclass
from functools import cache
from io import BytesIO
from pathlib import Path
from zipfile import ZipFile

import yaml

from roles.agent.queries import read_release
from roles.agent.queries.read_release import ReleaseContent, ReleaseQuery
from roles.agent.slots.candidate import decoded_files
from roles.agent.slots.facts import SlotFacts
from roles.app.artifact import Artifact
from roles.app.classes import CLASSES
from roles.app.configuration import Configuration
from roles.app.documents import read_documents
from roles.app.own_files import configuration_in
from roles.app.revisions import has_same_jar, has_stored_revision
from roles.engine.agent import call_of
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from session_cluster.shared.run.revision_files import READING_TIMEOUT, RevisionFiles, slot_files
from session_cluster.shared.run.run import Run


@dataclass(frozen=True, repr=False)
class InstalledJar:
    """A release on a server. Of `artifact`, only `documents` and `libraries` describe it.

    If the JAR can't be read, `unread` says why.
    """

    artifact: Artifact
    unread: str = ""


@dataclass(frozen=True, repr=False)
class RunningApp:
    """The app in a slot."""

    server: Member
    slot: SlotFacts
    jar: InstalledJar
    configuration: Configuration


def running_apps(run: Run) -> list[RunningApp]:
    """Return one app for each revision in a slot of the servers that the run updates.

    The JVM may be down. Raises RefusedError if a revision's settings can't be read.
    """
    found = [
        (server, slot)
        for server in filter(run.needs_update, run.cluster.app)
        for slot in run.facts(server).slots
        if slot.revision
    ]
    # Let a slot whose JVM is up stand for its revision.
    found.sort(key=lambda each: bool(each[1].process))
    by_revision = {slot.revision: (server, slot) for server, slot in found}
    return [_app_in(run, server, slot) for server, slot in by_revision.values()]


def restored_app(run: Run) -> tuple[InstalledJar, Configuration]:
    """Return the app that a rollback restores; raises RefusedError as `running_apps` does."""
    revision, servers = run.decision.revision, run.cluster.app
    server = next(each for each in servers if has_stored_revision(run.facts(each), revision))
    jar = _installed_jar(run, server, run.decision.release)
    return jar, _configuration_of(jar, run.decision.restoration.restored(server).files)


def _app_in(run: Run, server: Member, slot: SlotFacts) -> RunningApp:
    jar = _installed_jar(run, server, slot.release)
    return RunningApp(server, slot, jar, _configuration_of(jar, slot_files(run, server, slot)))


def _configuration_of(jar: InstalledJar, settings: RevisionFiles) -> Configuration:
    return Configuration.of_revision(
        jar.artifact.documents + configuration_in(settings.app_files),
        _properties_in(settings.properties),
        settings.environment.variables,
    )


@cache
def _installed_jar(run: Run, server: Member, release: str) -> InstalledJar:
    new = run.decision.artifact
    if new and has_same_jar(release, run.decision.release):
        return InstalledJar(new)
    call = call_of(read_release.main, run.paths.layout, ReleaseQuery(release))
    reply = reply_in(ReleaseContent, run.ask(server, *call, READING_TIMEOUT))
    content = ReleaseContent("", ()) if isinstance(reply, NoReply) else reply
    with ZipFile(BytesIO(), "w") as archive:
        for name, text in decoded_files(content.lines).items():
            archive.writestr(CLASSES[0] + name, text)
        documents = read_documents(archive)
    libraries = frozenset(content.libraries)
    return InstalledJar(
        Artifact(Path(release), sha256="", size=0, documents=documents, libraries=libraries),
        reply.reason if isinstance(reply, NoReply) else "",
    )


def _properties_in(text: str) -> dict[str, object]:
    # A manual edit on the server may have made the YAML invalid.
    with suppress(yaml.YAMLError):
        if isinstance(parsed := yaml.safe_load(text), dict):
            return parsed
    return {}
