"""The kit's output of real pyinfra runs, some of them at a terminal."""

import logging
import re
import subprocess
from pathlib import Path
from typing import Any, cast

import click
import gevent
import pytest
from pyinfra.api.state import StateOperationMeta

from lab.commands import printed_changes
from lab.errors import LabError
from session_cluster.output import quiet_run as progress
from session_cluster.output.quiet_run import QUESTION, summary
from tests.unit.doubles.examples import inventory
from tests.unit.doubles.local_deploy import PYINFRA, Kit
from tests.unit.doubles.role import PROJECT

PLAN = ["--> The plan:", "    Rolls app1."]
CHANGES = ["    [@local] Write a file", "    [@local] Do something long"]
SUMMARY = re.compile(
    r"--> 2 changes made to @local; it took \d+ s; expected sessions lost: 3 in Re"
)


@pytest.fixture
def kit(tmp_path: Path) -> Kit:
    return Kit(tmp_path)


def test_run_prints_plan_changes_and_summary(kit: Kit) -> None:
    *lines, last_line = kit.run("-y")
    assert lines == [
        *("--> Loading config...", "    Connected to 1 host", "    [@local] is the host"),
        *PLAN,
        *("--> The run:", *CHANGES),
    ]
    assert SUMMARY.match(last_line)


@pytest.mark.thorough
def test_long_step_is_printed_with_its_hosts_and_duration(kit: Kit) -> None:
    kit.does("sleep 2.5")
    *_, waiting, finished, _ = kit.run("-y")
    assert waiting == "    waiting for @local: Do something long …"
    assert re.fullmatch(r"    \[@local\] Do something long \([23] s\)", finished)


def test_progress_omits_hosts_that_do_not_run_the_step(
    monkeypatch: pytest.MonkeyPatch, caplog: pytest.LogCaptureFixture
) -> None:
    monkeypatch.setattr(progress, "PATIENCE", 0)
    site = inventory()
    state, step = site.state, StateOperationMeta((0,))
    step.names.add("Configure Redis")
    state.op_meta["step"] = step
    state.ops[site.get_host("app1")]["step"] = cast(Any, None)
    display = progress.Progress()
    with caplog.at_level(logging.INFO, "pyinfra"):
        display.operation_start(state, "step")
        for host in site:
            display.operation_host_start(state, host, "step")
        gevent.sleep(0.1)
    assert caplog.messages == ["waiting for app1: Configure Redis …"]


@pytest.mark.thorough
def test_dry_run_ends_with_changes_and_plan(kit: Kit) -> None:
    output = kit.run("--dry")
    assert output[-5:] == ["--> The steps that change a host:", *CHANGES, *PLAN]
    assert not (kit.folder / "file").exists()


@pytest.mark.thorough
def test_dry_run_prints_diff_if_requested(kit: Kit) -> None:
    output = kit.run("--dry", "--diff")
    assert f"    [@local] Will create {kit.folder}/file" in output
    assert "      + new" in output


@pytest.mark.thorough
def test_plan_is_printed_in_colour_right_before_confirmation(kit: Kit) -> None:
    output = kit.run_at_a_terminal("\n")
    before, _, after = output.partition("Press enter to execute...")
    lines = [line.strip() for line in before.splitlines() if line.strip()]
    assert lines[-3] == "--> The plan:"
    assert lines[-2] == click.style("Rolls app1.", fg="cyan", bold=True)
    assert lines[-1] == QUESTION
    assert "2 changes made to" in after and (kit.folder / "file").exists()


@pytest.mark.thorough
def test_run_changes_nothing_if_confirmation_is_declined(kit: Kit) -> None:
    output = kit.run_at_a_terminal("no\n")
    assert output.rstrip().endswith("Nothing was changed.")
    assert not (kit.folder / "file").exists()


@pytest.mark.thorough
def test_failed_run_ends_with_error_and_failed_step(kit: Kit) -> None:
    kit.does("echo the reason >&2; false")
    output = kit.run("-y", exit_code=1)
    assert output[-4:] == [
        "    [@local] the reason",
        "    [@local] Error: executed 0 commands",
        "    [@local] failed step: Do something long",
        "--> pyinfra error: No hosts remaining!",
    ]


@pytest.mark.thorough
@pytest.mark.parametrize("flag", ["-v", "--debug"])
def test_verbose_flags_restore_pyinfra_output(kit: Kit, flag: str) -> None:
    output = kit.run("-y", flag)
    assert "--> Starting operation: Do something long" in output
    assert any(line.startswith("    Grand total") for line in output)
    assert "        Rolls app1." in output


@pytest.mark.thorough
def test_other_pyinfra_commands_keep_pyinfra_output() -> None:
    command = [PYINFRA, "-y", "@local", "exec", "--", "true"]
    result = subprocess.run(command, cwd=PROJECT, capture_output=True, text=True, timeout=30)
    assert result.returncode == 0
    assert "--> Starting operation: server.shell (true)" in result.stderr
    assert "Grand total" in result.stderr


def test_summary_counts_changes_and_is_parsed_by_the_lab() -> None:
    changed = summary({"lb1": 2, "app1": 1}, 61.4, "0")
    assert changed == "3 changes made to lb1, app1; it took 61 s; expected sessions lost: 0."
    assert printed_changes(f"more\n--> {changed}\n") == 3
    unchanged = summary({}, 0.2, None)
    assert unchanged == "Nothing was changed; it took 1 s."
    assert printed_changes(f"--> {unchanged}\n") == 0
    assert printed_changes(f"--> {summary({'app1': 1}, 2, None)}\n") == 1
    with pytest.raises(LabError, match="did not print its summary line"):
        printed_changes("Nothing was changed. app1 does not answer; it took its time")
