"""Runs the stories. A story is a file or class with its own `rig` fixture; its tests are its steps.

The steps run in the order in which they are written, and each begins where the last one ended.
"""

import os
from collections.abc import Generator, Iterator
from time import monotonic
from unittest.mock import patch

import httpx
import pytest

from lab import commands
from lab.ledger import exchange, stay
from lab.ledger.judgement import Verdict
from lab.ledger.traffic import Traffic
from lab.topology import PROJECT
from roles.engine import inventory_file
from session_cluster.verify.target import Target, open_target
from tests.lab import agreement
from tests.lab.findings import write_findings
from tests.lab.host_logs import last_lines, rigs_among
from tests.lab.knocking import MATRIX
from tests.lab.regulars import PATIENCE_SECONDS
from tests.lab.rig import VISITORS, Rig, Seen
from tests.unit.doubles.forked import run_forked, run_kit

SEEN = "what visitors saw"
THINK_SECONDS = 3
LONGEST_RUN_SECONDS = 1200
FAILED_STEP = pytest.StashKey[str]()


def pytest_collection_modifyitems(config: pytest.Config, items: list[pytest.Item]) -> None:
    """With --from-step, leave out the steps that a kept lab has already been through."""
    if step := config.getoption("--from-step"):
        names = [item.name for item in items]
        if step not in names:
            raise pytest.UsageError(f"The story has no step {step}. It has: {', '.join(names)}")
        del items[: names.index(step)]


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Skip the rest of a story after a failure, which has left the site in an unknown state."""
    if step := item.parent.stash.get(FAILED_STEP, None):
        pytest.skip(f"the story has failed at {step}")
    # Making a class archive takes as much CPU time as two starts of the app.
    os.environ["ARCHIVES"] = "" if item.get_closest_marker("archives") else "no"


@pytest.fixture(scope="module", autouse=True)
def _unhurried() -> Iterator[None]:
    """Slow down the visitors, because the hosts of several labs share this machine."""
    with patch.object(stay, "THINK_SECONDS", THINK_SECONDS):
        yield


@pytest.fixture(scope="module", autouse=True)
def _forked_runs() -> Iterator[None]:
    """Run pyinfra in forked processes. Tests of the installed kit start it as users do."""
    run_process = commands.run_process

    def run(command, environment):
        if command[0] != str(commands.BIN / "pyinfra"):
            return run_process(command, environment)
        return run_forked("pyinfra", *command[1:], env=environment, timeout=LONGEST_RUN_SECONDS)

    with (
        patch.object(commands, "run_process", run),
        patch.object(inventory_file, "run_kit", run_kit),
    ):
        yield


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Note a failed step, and add the hosts' logs to its report: they are deleted with the lab."""
    report = yield
    if report.failed:
        item.parent.stash[FAILED_STEP] = item.name
    if report.failed and report.when == "call":
        for rig in rigs_among(getattr(item, "funcargs", {}).values()):
            report.sections.append((f"logs of {rig.topology.name}", last_lines(rig)))
    return report


@pytest.fixture(autouse=True)
def _compared_runs(monkeypatch: pytest.MonkeyPatch) -> None:
    """Note each run, and compare it with the ledger's visitors. The others do that themselves."""
    run_process, stop = commands.run_process, Traffic.stop

    def noted_run(command, environment):
        began, ended = monotonic(), run_process(command, environment)
        agreement.note_run(ended.stdout + ended.stderr, ended.returncode, began)
        return ended

    def compared_stop(traffic):
        totals, start = stop(traffic), monotonic() - traffic.elapsed
        seen = [(start + each.began, each.seconds, each.verdict) for each in traffic.entries]
        agreement.assert_runs_agree(
            [(began, began + wait, verdict == Verdict.FAILED) for began, wait, verdict in seen],
            [began for began, _, verdict in seen if verdict == Verdict.LOST],
        )
        return totals

    agreement.RUNS.clear()
    monkeypatch.setattr(commands, "run_process", noted_run)
    monkeypatch.setattr(Traffic, "stop", compared_stop)


@pytest.fixture(autouse=True)
def _restarts(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Let app servers restart in place, for tests with that marker."""
    if request.node.get_closest_marker("in_place"):
        monkeypatch.setenv("RESTARTS", "in_place")
    if any(map(request.node.get_closest_marker, ("in_place", "holds_requests"))):
        # Requests may be held for a whole start, which is slow next to another lab.
        monkeypatch.setattr(exchange, "TIMEOUT", httpx.Timeout(PATIENCE_SECONDS, connect=10))


@pytest.fixture
def target(rig: Rig) -> Iterator[Target]:
    """Provide the hosts as a target for visitors."""
    environment = commands.lab_environment(rig.topology)
    with open_target(str(PROJECT / commands.LAB_INVENTORY), environment=environment) as target:
        yield target


@pytest.fixture
def seen(request: pytest.FixtureRequest) -> Seen:
    """Return a function that adds the results of visitors to the report at the end."""

    def keep(title: str, traffic: Traffic) -> None:
        request.node.user_properties.append((SEEN, f"{title}: {traffic.totals.summary}"))

    return keep


def pytest_terminal_summary(terminalreporter: pytest.TerminalReporter) -> None:
    """Print the results of the visitors of each test, and the open ports between hosts."""
    write_findings(terminalreporter, SEEN, MATRIX)


@pytest.fixture
def traffic(request: pytest.FixtureRequest, seen: Seen, target: Target) -> Iterator[Traffic]:
    """Provide the ledger's visitors; `with traffic:` starts and stops them."""
    traffic = Traffic(target, VISITORS)
    yield traffic
    if traffic.is_over:
        seen(request.node.name, traffic)
