"""A page that has worked and no longer does counts in the last line and in `status`."""

from time import time

import pytest

from roles.agent.entry import call
from roles.agent.health.symptoms import Symptoms
from roles.agent.machine.clock import Clock
from roles.agent.machine.files import Files
from roles.agent.machine.machine import machine_of
from session_cluster.shared.reports.requests import classify_requests, counts_of
from tests.unit.doubles.access_logs import line, requests
from tests.unit.doubles.replies import read

REMOVED = ["/old/*"]
# A path, its status and seconds before and after a release, and whether that counts.
CASES = {
    "forbidden": ("/shop", (200, 0), (403, 0), True),
    "missing": ("/shop", (200, 0), (404, 0), True),
    "missing script": ("/app.js", (200, 0), (404, 0), True),
    "hangs": ("/shop", (200, 0), (499, 10), True),
    "left at once": ("/shop", (200, 0), (499, 0.2), False),
    "gone": ("/shop", (200, 0), (410, 0), False),
    "moved": ("/shop", (200, 0), (301, 0), False),
    "removed": ("/old/shop", (200, 0), (404, 0), False),
    "hashed script": ("/index-BxKqwRta.js", (200, 0), (404, 0), False),
    "never worked": ("/wp-login.php", (404, 0), (403, 0), False),
    "long poll": ("/poll", (200, 30), (499, 10), False),
    "endless poll": ("/poll", (499, 10), (499, 10), False),
}
each_case = pytest.mark.parametrize(("path", "old", "new", "counts"), CASES.values(), ids=CASES)


def visits(path, answer, seconds):
    status, wait = answer
    return [requests(1, status, path, c, time=s, seconds=wait) for s in seconds for c in "abcde"]


@each_case
def test_summary(path, old, new, counts):
    during, before = visits(path, new, range(30, 60)), visits(path, old, range(30))
    assert counts_of(classify_requests(during, before, 30, REMOVED))["failed"] == 150 * counts


@each_case
@pytest.mark.parametrize("seconds", [30, 600], ids=["just begun", "for long"])
def test_status(tmp_path, path, old, new, counts, seconds):
    before, since = range(-1800, -seconds, 5), range(-seconds, 0, seconds // 30)
    seen = [*visits(path, old, before), *visits(path, new, since)]
    lines = (
        line(e.status, path, at=time() + e.time, client=e.client, seconds=e.longest_seconds)
        for e in seen
    )
    (tmp_path / "log").write_text("".join(lines))
    said = []
    places = {"access_log": tmp_path / "log", "state": tmp_path, "site_file": tmp_path / "site"}
    places["error_log"] = tmp_path / "errors"
    machine = machine_of(Clock(), Files(), None, said.append)
    assert call("queries.recent_errors", machine, {**places, "removed_pages": REMOVED[0]}) == 0
    assert any(path in each.sentence for each in read(Symptoms, said).found) == counts


def test_open_tabs_of_two_users_who_have_logged_out_are_no_failures():
    before, during = (
        [requests(1, status, "/autosave", tab, "POST", s) for s in seconds for tab in "ab"]
        for status, seconds in ((200, range(30)), (401, range(30, 60)))
    )
    assert counts_of(classify_requests(during, before, 30))["failed"] == 0
