"""Provide labs for the tests: new hosts, and clusters after a first deploy.

A fixture with the scope `session` lasts for one batch of tests (tests/batches.py).
"""

import os
from collections.abc import Generator, Iterator
from time import monotonic
from typing import cast
from unittest.mock import patch

import httpx
import pytest

from lab import commands
from lab.ledger import exchange, stay
from lab.ledger.judgement import Verdict
from lab.ledger.traffic import Traffic
from lab.topology import PROJECT
from session_cluster.verify.target import Target, open_target
from tests.lab import agreement
from tests.lab.findings import write_findings
from tests.lab.host_logs import last_lines, rigs_among
from tests.lab.knocking import MATRIX
from tests.lab.regulars import PATIENCE_SECONDS
from tests.lab.rig import VISITORS, WORKER, Rig, Seen
from tests.lab.settled import Settled
from tests.lab.sharing import lab_of, needs_bare_hosts
from tests.lab.warm import WarmStarts

SEEN = "what visitors saw"
THINK_SECONDS = 3
STARTING_TEST = pytest.StashKey[pytest.Item]()
# `make test-all` runs only the second one.
EITHER = [
    pytest.param("settled", id="lb=1", marks=pytest.mark.sweep),
    pytest.param("settled_two", id="lb=2"),
]


@pytest.hookimpl(tryfirst=True)
def pytest_runtest_setup(item: pytest.Item) -> None:
    """Say how the hosts must be, in case this test is the one that creates them."""
    item.config.stash[STARTING_TEST] = item
    # Making a class archive takes as much CPU time as two starts of the app.
    os.environ["ARCHIVES"] = "" if item.get_closest_marker("archives") else "no"


def _lab(config: pytest.Config, suite: str, lbs: int = 1, light: bool = False) -> Iterator[Rig]:
    first = config.stash[STARTING_TEST]
    name = f"session-test-{suite}-{lbs}{'light' * light}{WORKER}"
    servers = 1 if first.get_closest_marker("one_server") else 2
    rig = Rig.of(name, suite, lbs, servers, light=light, bare=int(needs_bare_hosts(first)))
    with rig.running():
        yield rig


@pytest.fixture(scope="session")
def bookworm(pytestconfig: pytest.Config) -> Iterator[Rig]:
    """Provide hosts with Debian 12; a bare one of each group for the tests of the first deploy."""
    yield from _lab(pytestconfig, "bookworm")


@pytest.fixture(scope="session")
def light(pytestconfig: pytest.Config) -> Iterator[Rig]:
    """Provide hosts with Debian 12 and light app servers."""
    yield from _lab(pytestconfig, "bookworm", light=True)


@pytest.fixture(scope="module")
def trixie(pytestconfig: pytest.Config) -> Iterator[Rig]:
    """Provide hosts with Debian 13."""
    yield from _lab(pytestconfig, "trixie")


@pytest.fixture(scope="session")
def two_lbs(pytestconfig: pytest.Config) -> Iterator[Rig]:
    """Provide Debian 13, two load balancers and light app servers."""
    yield from _lab(pytestconfig, "trixie", lbs=2, light=True)


@pytest.fixture(scope="session")
def settled_spring(bookworm: Rig) -> Settled:
    """Provide the lab with Spring on its app servers, deployed again only if needed."""
    return Settled(bookworm)


@pytest.fixture(scope="session")
def settled_light(light: Rig) -> Settled:
    """Provide the lab with light app servers, deployed again only if needed."""
    return Settled(light)


@pytest.fixture(scope="module")
def settled(request: pytest.FixtureRequest) -> Settled:
    """Provide the lab of a test file: with light app servers if it is marked `light`."""
    kind = "light" if request.node.get_closest_marker("light") else "spring"
    return cast(Settled, request.getfixturevalue(f"settled_{kind}"))


@pytest.fixture(scope="session")
def settled_two(two_lbs: Rig) -> Settled:
    """Provide the lab with two load balancers, deployed again only if needed."""
    return Settled(two_lbs)


@pytest.fixture(scope="module", params=EITHER)
def either(request: pytest.FixtureRequest) -> Settled:
    """Provide one load balancer with Debian 12, then two with Debian 13."""
    settled: Settled = request.getfixturevalue(request.param)
    return settled


@pytest.fixture(scope="session", autouse=True)
def _unhurried() -> Iterator[None]:
    """Slow down the visitors, because the hosts of several labs share this machine."""
    with patch.object(stay, "THINK_SECONDS", THINK_SECONDS):
        yield


@pytest.fixture(scope="session", autouse=True)
def _warm_starts() -> Iterator[None]:
    """Run pyinfra in forked processes. Tests of the installed kit start it as users do."""
    with WarmStarts() as warm, warm.used():
        yield


@pytest.hookimpl(wrapper=True)
def pytest_runtest_makereport(
    item: pytest.Item,
) -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Add the hosts' logs to the report of a failed test, because they are deleted with the lab."""
    report = yield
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
def _no_other_inventory(request: pytest.FixtureRequest) -> Iterator[None]:
    """After a test on a shared lab, make its hosts forget the test's own inventory."""
    yield
    if lab_of(request.node) != "own":
        for rig in rigs_among(request.node.funcargs.values()):
            rig.forget_other_inventories()


@pytest.fixture(autouse=True)
def _restarts(request: pytest.FixtureRequest, monkeypatch: pytest.MonkeyPatch) -> None:
    """Let app servers restart in place, for tests with that marker."""
    if request.node.get_closest_marker("in_place"):
        monkeypatch.setenv("RESTARTS", "in_place")
    if any(map(request.node.get_closest_marker, ("in_place", "one_server"))):
        # Requests may be held for a whole start, which is slow next to other labs.
        monkeypatch.setattr(exchange, "TIMEOUT", httpx.Timeout(PATIENCE_SECONDS, connect=10))


@pytest.fixture
def cluster(settled: Settled) -> Rig:
    """Provide a cluster in `clustered`, as its last successful deploy left it."""
    return settled.after_a_deploy()


@pytest.fixture(scope="module")
def deployed(settled: Settled) -> Rig:
    """Provide the same cluster once per file, for tests that don't change it."""
    return settled.after_a_deploy()


@pytest.fixture
def sticky(settled: Settled) -> Rig:
    """Provide a cluster in `sticky`, as its last successful deploy left it."""
    return settled.after_a_deploy("session_profile=sticky")


@pytest.fixture
def target(settled: Settled) -> Iterator[Target]:
    """Provide the hosts as a target for visitors."""
    environment = commands.lab_environment(settled.rig.topology)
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


def _reported(request: pytest.FixtureRequest, seen: Seen, target: Target) -> Iterator[Traffic]:
    traffic = Traffic(target, VISITORS)
    yield traffic
    if traffic.is_over:
        seen(request.node.name, traffic)


@pytest.fixture
def traffic(
    request: pytest.FixtureRequest,
    seen: Seen,
    cluster: Rig,
    target: Target,
) -> Iterator[Traffic]:
    """Provide visitors for a cluster in `clustered`; `with traffic:` starts and stops them."""
    yield from _reported(request, seen, target)


@pytest.fixture
def sticky_traffic(
    request: pytest.FixtureRequest,
    seen: Seen,
    sticky: Rig,
    target: Target,
) -> Iterator[Traffic]:
    """Provide visitors for a cluster in `sticky`."""
    yield from _reported(request, seen, target)
