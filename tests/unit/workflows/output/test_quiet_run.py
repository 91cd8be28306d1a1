"""The kit's output of real pyinfra runs, some of them at a terminal."""

import re
from pathlib import Path

import click
import pytest

from lab.commands import has_changed
from lab.errors import LabError
from session_cluster.shared.output.quiet_run import summary
from tests.unit.doubles.forked import run_forked
from tests.unit.doubles.local_deploy import Kit

PLAN = ["--> The plan:", "    Rolls app1."]
STEPS = ["Write a file: @local", "Do something long: @local"]
CHANGES = [f"    ✓ {step}" for step in STEPS]
SUMMARY = re.compile(r"--> Changed @local; it took \d+ s.")
MEASURED = "--> Requests: 3 served."


@pytest.fixture
def kit(tmp_path: Path) -> Kit:
    return Kit(tmp_path)


def test_run_prints_plan_changes_and_summary(kit: Kit) -> None:
    *lines, changes, measured = kit.run("-y")
    assert lines == [
        *("--> Loading config...", "    [@local] is the host"),
        *PLAN,
        *("--> The run:", *CHANGES),
    ]
    assert SUMMARY.match(changes) and measured == MEASURED


@pytest.mark.thorough
def test_long_step_is_shown_while_it_runs_and_printed_with_its_duration(kit: Kit) -> None:
    kit.does("sleep 2.5")
    output = click.unstyle(kit.run_at_a_terminal("\n"))
    assert re.search(
        r"Do something long 0:00:01.*✓ Do something long: @local \(\d+ s\)", output, re.S
    )


def test_step_with_phases_is_printed_as_these(kit: Kit) -> None:
    kit.does("true", "", "Start", "Start", "", "Cut over")
    assert kit.run("-y")[-6:-2] == [*CHANGES, "    ✓ Start", "    ✓ Cut over"]


@pytest.mark.thorough
def test_failed_phase_is_marked_and_the_recovery_is_not(kit: Kit) -> None:
    kit.does("true", "Start", "Check", "failed", "Return")
    output = kit.run("-y", exit_code=1)
    assert output[output.index(CHANGES[-1]) :][1:4] == [
        "    ✓ Start",
        "    ✗ Check",
        "    ✓ Return",
    ]


@pytest.mark.thorough
def test_dry_run_prints_changes_and_plan(kit: Kit) -> None:
    output = kit.run("--dry")
    assert output[2:7] == ["--> The steps that change a host:", *(f"    {s}" for s in STEPS), *PLAN]
    assert not (kit.folder / "file").exists()


@pytest.mark.thorough
def test_dry_run_prints_diff_if_requested(kit: Kit) -> None:
    output = kit.run("--dry", "--diff")
    assert f"    [@local] Will create {kit.folder}/file" in output
    assert "      + new" in output


@pytest.mark.thorough
def test_plan_is_printed_in_colour_before_confirmation(kit: Kit) -> None:
    output = kit.run_at_a_terminal("\n")
    before, _, after = output.partition("Press enter to execute...")
    assert click.style("Rolls app1.", fg="cyan", bold=True) in before.partition("The plan:")[2]
    assert "Changed @local" in after and (kit.folder / "file").exists()


@pytest.mark.thorough
def test_run_changes_nothing_if_confirmation_is_declined(kit: Kit) -> None:
    output = kit.run_at_a_terminal("no\n")
    assert output.rstrip().endswith("Unexpected user input: no")
    assert not (kit.folder / "file").exists()


def test_failed_run_ends_with_its_cause_and_the_next_command(kit: Kit) -> None:
    kit.does("echo the reason >&2; false")
    output = kit.run("-y", "--data", "password=s3cret", exit_code=1)
    command = f"session-cluster deploy {kit.folder}/site.py"
    assert output[-5:] == [
        "    ✗ Do something long: @local",
        MEASURED,
        "--> The run has failed:",
        "    [@local] the reason",
        f"--> Fix the cause, then run `{command}` again, with the same options.",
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
    result = run_forked("pyinfra", "-y", "@local", "exec", "--", "true")
    assert result.returncode == 0
    assert "--> Starting operation: server.shell (true)" in result.stderr
    assert "Grand total" in result.stderr


def test_summary_names_the_hosts_and_is_parsed_by_the_lab() -> None:
    changed = summary(["lb1", "app1"], 61.4)
    assert changed == "Changed lb1, app1; it took 61 s."
    assert has_changed(f"more\n--> {changed}\n")
    unchanged = summary([], 0.2)
    assert unchanged == "Nothing was changed; it took 1 s."
    assert not has_changed(f"--> {unchanged}\n")
    assert has_changed(f"--> {summary({'app1': 1}, 2)}\n") == 1
    with pytest.raises(LabError, match="did not print its summary line"):
        has_changed("Nothing was changed. app1 does not answer; it took its time")
