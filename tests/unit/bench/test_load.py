"""Test the parser for wrk's output, and minimum goals."""

import pytest

from bench.figures import Aim, Figure, Round
from bench.load import Loaded, read_wrk
from bench.measure import MeasurementError

OUTPUT = """\
Running 5s test @ http://192.0.2.1/image/raw
  1 threads and 64 connections
  Latency Distribution
     50%    {median}
     75%    9.10ms
     90%   12.00ms
     99%   30.50ms
  10000 requests in 5.00s, 120.00MB read
{failures}Requests/sec:   2000.50
Transfer/sec:     24.00MB
"""


@pytest.mark.parametrize(
    ("median", "milliseconds"), [("812.00us", 0.812), ("7.25ms", 7.25), ("1.50s", 1500)]
)
def test_latencies_are_converted_to_milliseconds(median: str, milliseconds: float) -> None:
    output = OUTPUT.format(median=median, failures="")
    assert read_wrk(output) == Loaded(10_000, milliseconds, 30.5)


@pytest.mark.parametrize(
    "failures",
    ["  Non-2xx or 3xx responses: 7\n", "  Socket errors: connect 0, read 3, write 0, timeout 0\n"],
)
def test_failed_requests_raise_measurement_error(failures: str) -> None:
    with pytest.raises(MeasurementError, match=failures.strip()):
        read_wrk(OUTPUT.format(median="7.25ms", failures=failures))


def test_goal_can_be_a_minimum() -> None:
    def met(value: float) -> bool | None:
        aim = Aim(1.3, at_least=True)
        return Figure("Kit", "answers/s", "other", [Round(value, 100)], aim).met

    assert met(131) is True
    assert met(119) is False
