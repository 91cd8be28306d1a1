"""Compares what a test's visitors have seen with the plan and the last line of each run."""

import re
from dataclasses import dataclass
from datetime import datetime
from time import monotonic, time

from lab.topology import PROJECT
from tests.lab.reports import PAGE, report_in

SUMMARY = re.compile(
    r"Requests: \d+ served, (?P<failed>\d+) failed.*?, longest wait (?P<wait>[\d.]+) s"
    r"(?P<gaps>, unknown .*?)?\. Sessions: .*, (?P<lost>.*?) ended\."
)
# How the plan says that it knows of no session that ends.
NO_LOSS = " will end."
# How the last line says that a test session has survived.
KEPT = "A returning visitor kept its session"
# A run reads the hosts before it counts, and its report has whole seconds.
START_SECONDS, END_SECONDS = 10, 3
# A visitor's wait includes redirects, and its own share of the busy processors.
WAIT_FACTOR, WAIT_SECONDS = 2, 5
# Load alone doesn't explain such a wait.
NOTICED_SECONDS = 30
# The runs of the current test, which conftest.py notes.
RUNS = []


@dataclass
class Run:
    """Times are monotonic. It has certainly counted the requests from `first` to `last`."""

    output: str
    has_succeeded: bool
    began: float
    ended: float
    first: float
    last: float


def note_run(output, exit_code, began, folder=PROJECT):
    if SUMMARY.search(output) and PAGE.search(output):
        report = report_in(output, folder)
        start = datetime.fromisoformat(report["began"]).timestamp() - time() + monotonic()
        counted = start + START_SECONDS, start + report["seconds"] - END_SECONDS
        RUNS.append(Run(output, exit_code == 0, began, monotonic(), *counted))


def assert_runs_agree(requests, losses, lost_in_all=0):
    """`requests` are each one's start, end and whether it failed; `losses` when a session went.

    `lost_in_all` is for visitors who look at their sessions only after the last run.
    """
    requests, said_lost = [(began, ended, bool(error)) for began, ended, error in requests], []
    for run in RUNS:
        overlapping = [each for each in requests if each[0] < run.ended and each[1] > run.began]
        if overlapping:
            _assert_agrees(run, overlapping, sum(run.first < at < run.ended for at in losses))
            said_lost.append(SUMMARY.search(run.output)["lost"])
    if said_lost and all(map(str.isdigit, said_lost)):
        assert sum(map(int, said_lost)) >= lost_in_all, f"{lost_in_all} lost; runs: {said_lost}"


def _assert_agrees(run, requests, lost):
    said = SUMMARY.search(run.output)
    least = sum(failed for began, ended, failed in requests if run.first < began < ended < run.last)
    most = sum(failed for _, _, failed in requests)
    waits = (ended - began for began, ended, _ in requests if run.first < began < run.last)
    wait = max(waits, default=0)
    seen = f"Visitors: {least} to {most} failed, {lost} lost, longest wait {wait:.1f} s. {said[0]}"
    if not said["gaps"]:
        assert least <= int(said["failed"]) <= most, seen
        assert wait <= WAIT_FACTOR * float(said["wait"]) + WAIT_SECONDS, seen
    # Earlier visitors may have sessions there too.
    assert not said["lost"].isdigit() or int(said["lost"]) >= lost, seen
    if run.has_succeeded and not most and NO_LOSS in run.output:
        assert not lost or re.search("Sessions that end|, lost: [1-9]", run.output), seen
        assert wait < NOTICED_SECONDS or re.search(r"(?<!longest) wait\b", run.output), seen
