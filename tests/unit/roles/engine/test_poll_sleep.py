"""Scripts that wait for something check less often if a check takes longer."""

import subprocess

import pytest

from tests.unit.doubles.role import PROJECT

BASICS = PROJECT / "roles/engine/scripts/parts/basics.sh"
# Replaces sleep and the clock: a check takes $1 hundredths of a second.
SCRIPT = """
centiseconds=100
sleep() { echo "$1"; }
. "$0"
interval=0.25
clock() { :; }
poll_sleep
centiseconds=$((centiseconds + $1))
poll_sleep
"""


@pytest.mark.parametrize(("duration", "extra_sleeps"), [(5, []), (15, ["0.4"]), (200, ["6.0"])])
def test_poll_sleep_also_sleeps_three_times_the_duration_of_a_slow_check(
    duration: int, extra_sleeps: list[str]
) -> None:
    command = ["sh", "-c", SCRIPT, str(BASICS), str(duration)]
    result = subprocess.run(command, capture_output=True, text=True, check=True)
    assert result.stdout.split() == ["0.25", "0.25", *extra_sleeps]
