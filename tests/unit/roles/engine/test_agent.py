"""The agent as hosts get it: one program, or the same queries on a host without Python."""

import ast
import os
import subprocess
import sys

import pytest

from roles.agent.slots.facts import DeployedApp
from roles.app.paths import AppPaths
from roles.engine.agent import PYTHON, program, sources
from roles.engine.without_python import with_query_results
from tests.unit.doubles.replies import read
from tests.unit.doubles.role import PROJECT

AGENT = PROJECT / "roles/agent"
ENTRIES = [
    f"{folder}.{path.stem}"
    for folder in ("steps", "redis_steps", "queries", "services")
    for path in sorted((AGENT / folder).glob("[a-z]*.py"))
]


def shell(script):
    ended = subprocess.run(["sh", "-s"], input=script, capture_output=True, text=True, check=True)
    return ended.stdout.splitlines()


def run_program(text, *arguments):
    command = [*PYTHON.split(), "-", *arguments]
    ended = subprocess.run(command, input=text, capture_output=True, text=True, cwd="/")
    assert (ended.returncode, ended.stderr) == (0, "")
    return ended.stdout.splitlines()


@pytest.mark.parametrize("entry", ENTRIES)
def test_program_has_all_modules_of_its_entry_point(entry):
    loading = program([entry], {}).rpartition("sys.exit(")[0]
    text = f"{loading}from roles.agent.{entry} import main\nprint(main.__module__)"
    assert run_program(text) == [f"roles.agent.{entry}"]


def test_agent_needs_only_the_standard_library_and_has_no_unused_module():
    modules = sources(ENTRIES)
    nodes = [node for text in modules.values() for node in ast.walk(ast.parse(text))]
    imported = [node.module for node in nodes if isinstance(node, ast.ImportFrom)]
    imported += [each.name for node in nodes if isinstance(node, ast.Import) for each in node.names]
    others = {name.partition(".")[0] for name in imported if not name.startswith("roles.")}
    assert others <= sys.stdlib_module_names
    assert len(modules.keys() - {"roles.profile"}) == len(list(AGENT.rglob("[a-z]*.py")))


def test_installed_service_gets_no_variable_that_it_does_not_name():
    text = program(["services.supervisor"], {"redis_password": "s3cret", "slots": "/its/slots"})
    assert "s3cret" not in text and "/its/slots" in text


def test_host_without_python_reports_the_same_facts(tmp_path):
    paths = AppPaths("site").variables.items()
    variables = {name: f"{tmp_path}/{name}" if path[0] == "/" else path for name, path in paths}
    variables |= dict.fromkeys(("sessions_metric", "desired_release", "shared_paths"), "")
    variables |= {"url_address": "127.0.0.1", "readiness": ":1/", "actuator": ":1"}
    variables["answer_seconds"] = "1"
    for name, content in {
        "slots/blue/checked/record": b"slot_store=sticky\nslot_port=1\nslot_revision=r1.a\n",
        "slots/blue/checked/release": b"r1\n",
        "slot_runtime@blue/sessions": b"loaded 1\nlive 7\nexpired 0\nunsaveable 2\n",
        "configuration/blue.env": b'# Made by the deploy. Session profile: sticky\nA="\xff \'"\n',
        "environment_file": b"",
        "state/history": b"r1.a\n",
        "state/revisions/r1.a/fingerprint": b"sum\n",
        "releases/r1/SHA256SUMS": b"",
    }.items():
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_bytes(content)
    os.symlink("blue", tmp_path / "slots/active")
    os.symlink(tmp_path / "releases/r1", tmp_path / "current")

    on_host = run_program(program(["queries.app_facts"], variables), "queries.app_facts")
    app = read(DeployedApp, on_host)
    assert (app.slots[0].sessions, app.profile, app.whole) == (7, "sticky", ("r1",)) and app.exposed
    assert (
        list(with_query_results(["without_python queries.app_facts"], variables, shell)) == on_host
    )


def test_lost_connection_is_not_taken_for_a_missing_file():
    variables = {"adopted": "/adopted", "old_ports": "8080"}
    with pytest.raises(ConnectionError, match="no answer to `stat`"):
        list(with_query_results(["without_python queries.old_apps"], variables, lambda script: []))
