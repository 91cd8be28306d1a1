"""Reads how the releases that run on the servers are configured, including their JARs."""

from contextlib import suppress
from dataclasses import dataclass
from functools import cache, partial
from io import BytesIO
from pathlib import Path
from zipfile import ZipFile

import yaml

from roles.agent.queries import read_release
from roles.agent.queries.read_release import SCRIPT, ReleaseContent, ReleaseQuery
from roles.agent.slots.candidate import decoded_files
from roles.agent.slots.facts import SlotFacts
from roles.app.artifact import Artifact
from roles.app.classes import CLASSES
from roles.app.configuration import Configuration
from roles.app.documents import read_documents
from roles.app.own_files import configuration_in
from roles.app.revisions import has_same_jar, has_stored_revision
from roles.app.schema_drops import ReadResource, resource_in
from roles.engine.agent import call_of
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from session_cluster.shared.run.revision_files import READING_TIMEOUT, RevisionFiles, slot_files
from session_cluster.shared.run.run import Run


@dataclass(frozen=True, repr=False)
class InstalledJar:
    """A release on a server. Of `artifact`, only `documents` and `libraries` describe it.

    `read` finds its properties files and SQL scripts. If the JAR can't be read, `unread` says why.
    """

    artifact: Artifact
    read: ReadResource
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
        return InstalledJar(new, partial(resource_in, new))
    reply = _read_release(run, server, ReleaseQuery(release))
    content = ReleaseContent("", ()) if isinstance(reply, NoReply) else reply
    files = decoded_files(content.lines)
    with ZipFile(BytesIO(), "w") as archive:
        for name, text in files.items():
            archive.writestr(CLASSES[0] + name, text)
        documents = read_documents(archive)
    libraries = frozenset(content.libraries)

    def read(name: str) -> str:
        is_configuration = name.endswith(".properties")
        text = files.get(name, b"") if is_configuration else _script(run, server, release, name)
        return text.decode(errors="replace")

    return InstalledJar(
        Artifact(Path(release), sha256="", size=0, documents=documents, libraries=libraries),
        read,
        reply.reason if isinstance(reply, NoReply) else "",
    )


def _script(run: Run, server: Member, release: str, name: str) -> bytes:
    reply = _read_release(run, server, ReleaseQuery(release, script=name))
    if isinstance(reply, NoReply):
        raise RefusedError(
            f"{server.name}: can't read {name} in the release {release} ({reply.reason}). "
            "See `session-cluster status`, and run the command again."
        )
    return decoded_files(reply.lines).get(SCRIPT, b"")


def _read_release(run: Run, server: Member, query: ReleaseQuery) -> ReleaseContent | NoReply:
    call = call_of(read_release.main, run.paths.layout, query)
    return reply_in(ReleaseContent, run.ask(server, *call, READING_TIMEOUT))


def _properties_in(text: str) -> dict[str, object]:
    # A manual edit on the server may have made the YAML invalid.
    with suppress(yaml.YAMLError):
        if isinstance(parsed := yaml.safe_load(text), dict):
            return parsed
    return {}
