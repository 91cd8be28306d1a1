"""Generates load with wrk, and counts and times the responses."""

import re
from dataclasses import dataclass

from bench.measure import MeasurementError, measure_together

MILLISECONDS = {"us": 0.001, "ms": 1.0, "s": 1000.0}


@dataclass(frozen=True)
class Loaded:
    """The number of responses, and the median and 99th percentile latency."""

    answers: int
    median_ms: float
    p99_ms: float


def load(url: str, cookie: str, connections: int, seconds: int) -> Loaded:
    """Request a URL repeatedly over persistent connections.

    Raises MeasurementError if a request fails.
    """
    command = ["wrk", "--latency", "-t1", f"-c{connections}", f"-d{seconds}s"]
    (output,) = measure_together([[*command, "-H", f"Cookie: {cookie}", url]]).outputs
    return read_wrk(output)


def read_wrk(output: str) -> Loaded:
    """Parse wrk's output.

    Raises MeasurementError if a request failed.
    """
    failed = re.search(r"Socket errors:.*|Non-2xx or 3xx responses:.*", output)
    answers = re.search(r"(\d+) requests in", output)
    latencies = {
        percent: float(value) * MILLISECONDS[unit]
        for percent, value, unit in re.findall(r"(\d+)%\s+([\d.]+)(us|ms|s)\s", output)
    }
    if failed or not answers or not {"50", "99"} <= latencies.keys():
        raise MeasurementError(
            f"Some of wrk's requests failed, or its output has an unknown format:\n{output}"
        )
    return Loaded(int(answers[1]), latencies["50"], latencies["99"])
