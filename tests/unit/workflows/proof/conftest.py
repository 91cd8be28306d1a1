"""A load balancer whose agent runs on this machine."""

import pytest

from roles.agent.entry import call
from roles.agent.machine.clock import Clock
from roles.agent.machine.commands import Commands
from roles.agent.machine.files import Files
from roles.agent.machine.machine import machine_of
from roles.engine.scripts import ScriptResult
from roles.engine.steps import run as engine_run


@pytest.fixture
def agent():
    """Return a function that calls an entry point here, and returns its result."""

    def run(entry, variables):
        lines = []
        code = call(entry, machine_of(Clock(), Files(), Commands(), lines.append), variables)
        return ScriptResult(code == 0, lines)

    return run


@pytest.fixture
def here(hosts, agent, monkeypatch):
    """Return the example site's hosts, whose requests to the site go to this machine."""

    def run_script(host, script, variables, timeout=None):
        if script.name in ("ask_site", "explain_request"):
            return agent(f"queries.{script.name}", variables)
        return hosts.run_script(host, script, variables, timeout)

    monkeypatch.setattr(engine_run, "run_script", run_script)
    return hosts
