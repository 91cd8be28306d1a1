"""The example site's fake hosts: scripts return the results that a test sets, without SSH."""

import atexit
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from functools import cache
from io import BytesIO, StringIO
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from pyinfra.api.host import Host

from roles.agent.queries.check_redis import RedisCheck
from roles.agent.queries.old_files import OldFiles
from roles.agent.queries.read_journey import StoredJourney
from roles.agent.queries.read_release import ReleaseContent
from roles.agent.queries.read_settings import SettingsFiles
from roles.app import steps as app
from roles.engine.command import Command
from roles.engine.declared_script import Script
from roles.engine.scripts import script_text
from roles.engine.steps import transfers
from session_cluster.commands.backups import restoring
from session_cluster.commands.deploy import hosts as base
from session_cluster.commands.deploy import network
from session_cluster.commands.retire import steps as retiring
from session_cluster.features.monitoring import steps as monitoring
from session_cluster.features.rehearsal import copies
from session_cluster.runs import run_of
from session_cluster.shared.catalog import COMMANDS
from session_cluster.shared.run.run import Run
from tests.unit.doubles.examples import inventory
from tests.unit.doubles.jars import write_jar
from tests.unit.doubles.locked_hosts import LockedHosts
from tests.unit.doubles.loopback_transport import LoopbackTransport
from tests.unit.doubles.replies import printed
from tests.unit.doubles.scripted_hosts import ScriptedHosts


def command_for(work: str) -> Command:
    return next(each for each in COMMANDS if each.work == work)


class StreamingChannel:
    """An SSH channel with a fixed output; it ignores its input."""

    def __init__(self, said: bytes, status: int = 0) -> None:
        self.said, self.status = said, status

    def makefile(self, mode: str) -> BytesIO | StringIO:
        return BytesIO(self.said) if "b" in mode else StringIO(self.said.decode())

    def makefile_stderr(self, mode: str) -> BytesIO:
        return BytesIO()

    def shutdown_write(self) -> None:
        pass

    def recv_exit_status(self) -> int:
        return self.status


class AnsweringHosts(ScriptedHosts):
    """The hosts of the example site, for whole runs."""

    def __init__(self, patch: pytest.MonkeyPatch) -> None:
        """Replace the functions that use SSH."""
        super().__init__(patch)
        self.answers |= {
            "check_redis": printed(RedisCheck(True)),
            "old_files": printed(OldFiles({})),
            "read_journey": printed(StoredJourney("")),
            "read_release": printed(ReleaseContent("", ())),
            "read_settings": printed(SettingsFiles("")),
        }
        # The output of scripts that send or receive a stream.
        self.streamed = b""
        self.transport = LoopbackTransport()
        patch.setattr(base, "transport_of", lambda host: self.transport)
        patch.setattr(network, "connection_error", lambda address, port: None)
        patch.setattr(transfers, "streaming_script", self.streaming_script)
        for module in (restoring, retiring):
            patch.setattr(module, "run_script", self.run_script)
        for module in (app, copies, monitoring):
            patch.setattr(module, "script_text", self.script_text)

    def script_text(self, script: Script, variables: Mapping[str, str]) -> str:
        """Return a script that runs in the background."""
        self.record(script, variables)
        return script_text(script, variables)

    @contextmanager
    def streaming_script(
        self, host: Host, script: Script, variables: Mapping[str, str]
    ) -> Iterator[StreamingChannel]:
        self.record(script, variables)
        yield StreamingChannel(self.streamed, int(script.name in self.failing))

    def run(self, work: str = "deploy", **data: object) -> Run:
        """Return a run for the example site."""
        return run_of(
            inventory(**{"app_jar": _jar(), "report_folder": "", **data}), command_for(work)
        )


class LockedSite(LockedHosts, AnsweringHosts):
    """The hosts of the example site, with real lock files."""


@cache
def _jar() -> str:
    """Return a JAR that can be deployed; the sample app's may not be built yet."""
    folder = TemporaryDirectory()
    atexit.register(folder.cleanup)
    return str(write_jar(Path(folder.name) / "site.jar"))
