"""Runs don't repeat work: reading sources, compiling the kit, planning for each host."""

import importlib
import os
import subprocess
from pathlib import Path
from types import SimpleNamespace
from typing import Any

import gevent
import pytest
from pyinfra.api.host import Host

from lab.commands import BIN
from lab.topology import PROJECT
from roles.engine import pyinfra_internals
from roles.engine.declared_script import Script
from roles.engine.scripts import ScriptResult
from roles.engine.steps import run as engine_run
from session_cluster.commands.deploy.rollout import shared_rollout_of
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.jars import write_jar

pytestmark = pytest.mark.thorough

NO_BYTECODE = "PYTHONDONTWRITEBYTECODE"


def test_cached_calculations_have_the_same_results_as_pyinfras(
    monkeypatch: pytest.MonkeyPatch,
) -> None:
    util: Any = importlib.import_module("pyinfra.api.util")
    arguments: Any = importlib.import_module("pyinfra.api.arguments")
    for module, name in (
        (util, "stack"),
        (util, "getframeinfo"),
        (arguments, "all_global_arguments"),
    ):
        monkeypatch.setattr(module, name, getattr(module, name))
    state = SimpleNamespace(current_deploy_filename=__file__, current_op_file_number=0)

    def found() -> tuple[list[int], list[object]]:
        return util.get_operation_order_from_stack(state), arguments.all_global_arguments()

    before = found()
    pyinfra_internals.cache_calculations()
    after = found()
    assert after[1] == before[1]
    # found() is called from two lines, but its own line, the last one, is the same.
    assert len(after[0]) == len(before[0]) > 1 and after[0][-1] == before[0][-1]


def test_run_keeps_its_bytecode_for_the_next_run(tmp_path: Path) -> None:
    environment = {name: value for name, value in os.environ.items() if name != NO_BYTECODE}
    subprocess.run(
        [BIN / "pyinfra", "-y", "@local", "exec", "--", "true"],
        cwd=PROJECT,
        env={**environment, "PYTHONPYCACHEPREFIX": str(tmp_path)},
        capture_output=True,
        check=True,
    )
    assert list(tmp_path.rglob("session_cluster/shared/output/quiet_run.*.pyc"))


def test_plan_is_made_once_if_all_hosts_request_it_at_once(
    hosts: AnsweringHosts, monkeypatch: pytest.MonkeyPatch, tmp_path: Path
) -> None:
    def answer_later(host: Host, script: Script, *arguments: Any, **limits: Any) -> ScriptResult:
        gevent.sleep(0)
        return hosts.run_script(host, script, *arguments, **limits)

    monkeypatch.setattr(engine_run, "run_script", answer_later)
    run = hosts.run(app_jar=str(write_jar(tmp_path / "site.jar")))
    requests = [gevent.spawn(lambda: shared_rollout_of(run).planned(run.stage)) for _ in range(5)]
    gevent.joinall(requests, raise_error=True)
    assert len({id(each.value) for each in requests}) == 1
