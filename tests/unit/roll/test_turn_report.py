"""The output of turn.sh and verdict.sh, and how Python parses it."""

import re

import pytest

from roles.engine.scripts import script_text
from roles.roll.failure import GATE, OUTCOME, Gate, Outcome, failed_gate, read_turn

LINES = ("it waits", "gate failed: smoke: 500", "a line of the log")
TURN, VERDICT = script_text("turn", {}), script_text("verdict", {})


@pytest.mark.parametrize(
    ("succeeded", "last", "outcome", "serves"),
    [
        (True, "ready after 1 s", Outcome.HEALTHY, True),
        (False, "outcome: restored", Outcome.RESTORED, True),
        (False, "outcome: out", Outcome.OUT, False),
        (False, "the connection to app1 was lost: timed out", Outcome.UNKNOWN, False),
    ],
)
def test_output_of_a_turn_is_parsed(
    succeeded: bool, last: str, outcome: Outcome, serves: bool
) -> None:
    report = read_turn(succeeded, [*LINES, last])
    assert (report.outcome, report.serves, report.refused) == (outcome, serves, False)
    assert report.lines == (*LINES, last)
    assert failed_gate(report.lines) == "smoke: 500"


def test_output_without_a_gate_has_no_failed_gate() -> None:
    assert failed_gate(["the connection was lost"]) is None


@pytest.mark.parametrize("script", [TURN, VERDICT])
def test_scripts_print_exactly_the_outcomes_and_gates_that_are_parsed(script: str) -> None:
    outcomes = set(re.findall(rf'say "{OUTCOME}(\w+)"', script))
    assert outcomes == {Outcome.RESTORED, Outcome.OUT}
    # The other gates are checks by test visitors, which Python reports.
    gates = set(re.findall(r'failed_gate=(?:\$\{failed_gate:-)?"(\w+):', script))
    assert gates == {Gate.START, Gate.READINESS}
    assert f'say "{GATE}$1"' in script


def test_script_checks_the_gates_in_their_order() -> None:
    (condition,) = re.findall(r"^if (timed start gate_start && .*); then$", TURN, re.MULTILINE)
    assert re.findall(r"gate_(\w+)", condition) == [gate.value for gate in list(Gate)[:2]]
