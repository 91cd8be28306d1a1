"""Fake hosts for the engine: scripts return the results that a test sets, without SSH."""

from collections.abc import Mapping
from types import SimpleNamespace

import pytest
from pyinfra.api.host import Host

from roles.engine.declared_script import Script
from roles.engine.member import Member
from roles.engine.scripts import ScriptResult
from roles.engine.steps import changes, held_locks
from roles.engine.steps import run as engine_run
from roles.engine.steps.deploy_lock import DeployLock
from roles.engine.steps.held_locks import LOCK_HOLDER_SCRIPT
from roles.engine.steps.lock import FoundLock, read_holder
from roles.engine.steps.run import LockedRun
from tests.unit.doubles.role import FRESH_HOST, OneRole
from tests.unit.doubles.short_facts import with_replies

NAMES = ("192.0.2.1", "app1", "app2", "redis1")


class BareRun(OneRole):
    """A run without a role."""

    def found_lock(self, member: Member) -> FoundLock:
        return read_holder(self.ask(member, LOCK_HOLDER_SCRIPT).lines)


class ScriptedHosts:
    """Hosts that record the variables of each script, and return results that a test sets.

    `all_facts` has the lines of facts.sh by host, `answers` those of the other scripts.
    """

    def __init__(self, patch: pytest.MonkeyPatch) -> None:
        self.given: dict[str, Mapping[str, str]] = {}
        self.scripts: dict[str, Script] = {}
        self.all_facts: dict[str, list[str]] = {}
        self.answers = {"redis_password": ["5e55ion"]}
        self.failing: set[str] = set()
        for module in (changes, engine_run, held_locks):
            patch.setattr(module, "run_script", self.run_script)

    def record(self, script: Script, variables: Mapping[str, str]) -> None:
        script.require_inputs(variables)
        self.scripts[script.name], self.given[script.name] = script, variables

    def run_script(
        self, host: Host, script: Script, variables: Mapping[str, str], timeout: int | None = None
    ) -> ScriptResult:
        self.record(script, variables)
        reported = self.all_facts.get(host.name, FRESH_HOST.splitlines())
        lines = (
            with_replies(reported) if script.name == "facts" else self.answers.get(script.name, [])
        )
        if script.name == "connections" and not lines:
            lines = [f"open {each}" for each in variables["endpoints"].split()]
        return ScriptResult(script.name not in self.failing, lines)

    def run(self, lock_wait: int = 0) -> LockedRun:
        run = BareRun(SimpleNamespace(app_name="site"), {Member(name, ""): None for name in NAMES})
        run.lock_wait = lock_wait
        run.lock = DeployLock(run)
        return run
