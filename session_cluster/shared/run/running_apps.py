"""Reads how the releases that run on the servers are configured, including their JARs."""

from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cache, partial
from io import BytesIO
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
from roles.app.revisions import has_same_jar
from roles.app.schema_drops import ReadResource, resource_in
from roles.engine.agent import call_of
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from session_cluster.shared.run.revision_files import READING_TIMEOUT, slot_files
from session_cluster.shared.run.run import Run


@dataclass(frozen=True, repr=False)
class InstalledJar:
    """A release on a server. Of `artifact`, only `documents` and `libraries` describe it.

    `read` finds its configuration files. If the JAR can't be read, `unread` says why.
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
    """Return one app for each revision in a slot of the servers that a deploy updates.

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


def _app_in(run: Run, server: Member, slot: SlotFacts) -> RunningApp:
    jar, settings = _installed_jar(run, server, slot.release), slot_files(run, server, slot)
    configuration = Configuration.of_revision(
        jar.artifact.documents + configuration_in(settings.app_files),
        _properties_in(settings.properties),
        settings.environment.variables,
    )
    return RunningApp(server, slot, jar, configuration)


@cache
def _installed_jar(run: Run, server: Member, release: str) -> InstalledJar:
    new = run.decision.new_artifact
    if has_same_jar(release, run.decision.release):
        return InstalledJar(new, partial(resource_in, new))
    call = call_of(read_release.main, run.paths.layout, ReleaseQuery(release))
    reply = reply_in(ReleaseContent, run.ask(server, *call, READING_TIMEOUT))
    content = ReleaseContent("", ()) if isinstance(reply, NoReply) else reply
    files = decoded_files(content.lines)
    with ZipFile(BytesIO(), "w") as archive:
        for name, text in files.items():
            archive.writestr(CLASSES[0] + name, text)
        documents = read_documents(archive)
    return InstalledJar(
        replace(new, documents=documents, libraries=frozenset(content.libraries)),
        lambda name: files.get(name, b"").decode(errors="replace"),
        reply.reason if isinstance(reply, NoReply) else "",
    )


def _properties_in(text: str) -> dict[str, object]:
    # A manual edit on the server may have made the YAML invalid.
    with suppress(yaml.YAMLError):
        if isinstance(parsed := yaml.safe_load(text), dict):
            return parsed
    return {}
