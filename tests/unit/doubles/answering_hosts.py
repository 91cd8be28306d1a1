"""Fake hosts: the kit's scripts return the results that a test sets, without SSH."""

import atexit
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from functools import cache
from io import BytesIO, StringIO
from pathlib import Path
from tempfile import TemporaryDirectory

import pytest
from pyinfra.api.host import Host

from roles.app import slots
from roles.app import steps as app
from roles.backups import restoring
from roles.engine import changes, holding
from roles.engine import run as engine_run
from roles.engine.scripts import ScriptResult, script_text
from roles.hosts import steps as base
from roles.monitoring import steps as monitoring
from roles.network import steps as network
from roles.rehearsal import copies
from roles.retiring import steps as retiring
from roles.run.run import Run, Work
from tests.unit.doubles.examples import FRESH_HOST, inventory, write_jar
from tests.unit.doubles.loopback_transport import LoopbackTransport


class StreamingChannel:
    """An SSH channel with a fixed output; it ignores its input."""

    def __init__(self, said: bytes) -> None:
        self.said = said

    def makefile(self, mode: str) -> BytesIO | StringIO:
        return BytesIO(self.said) if "b" in mode else StringIO(self.said.decode())

    def makefile_stderr(self, mode: str) -> BytesIO:
        return BytesIO()

    def shutdown_write(self) -> None:
        pass


class AnsweringHosts:
    """Hosts that record the variables of each script, and return results that a test sets.

    `surveys` has the lines of survey.sh by host, `answers` those of the other scripts.
    """

    def __init__(self, patch: pytest.MonkeyPatch) -> None:
        """Replace the functions that use SSH."""
        self.given: dict[str, Mapping[str, str]] = {}
        self.surveys: dict[str, list[str]] = {}
        self.answers = {"redis_password": ["5e55ion"]}
        self.failing: set[str] = set()
        # The output of scripts that send or receive a stream.
        self.streamed = b""
        self.transport = LoopbackTransport()
        patch.setattr(base, "transport_of", lambda host: self.transport)
        patch.setattr(network, "connection_error", lambda address, port: None)
        for module in (changes, engine_run, holding, restoring, retiring):
            patch.setattr(module, "run_script", self.run_script)
        for module in (app, slots, copies, monitoring):
            patch.setattr(module, "script_text", self.script_text)

    def run_script(
        self, host: Host, script: str, variables: Mapping[str, str], timeout: int | None = None
    ) -> ScriptResult:
        self.given[script] = variables
        surveyed = self.surveys.get(host.name, FRESH_HOST.splitlines())
        lines = surveyed if script == "survey" else self.answers.get(script, [])
        if script == "connections" and not lines:
            lines = [f"open {each}" for each in variables["endpoints"].split()]
        return ScriptResult(script not in self.failing, lines)

    def script_text(self, script: str, variables: Mapping[str, str]) -> str:
        """Return a script that runs in the background."""
        self.given[script] = variables
        return script_text(script, variables)

    @contextmanager
    def streaming_script(
        self, host: Host, script: str, variables: Mapping[str, str]
    ) -> Iterator[StreamingChannel]:
        self.given[script] = variables
        yield StreamingChannel(self.streamed)

    def run(self, work: Work = "deploy", **data: object) -> Run:
        """Return a run for the example site."""
        return Run(inventory(**{"app_jar": _jar(), "report_folder": "", **data}), work)


@cache
def _jar() -> str:
    """Return a JAR that can be deployed; the sample app's may not be built yet."""
    folder = TemporaryDirectory()
    atexit.register(folder.cleanup)
    return str(write_jar(Path(folder.name) / "site.jar"))
