"""The verification's options, connections and report."""

import shlex
from collections.abc import Callable, Generator, Iterator, Sequence
from dataclasses import replace
from pathlib import Path

import pytest

from roles.engine.errors import RefusedError
from roles.engine.known_secrets import masked_failure
from roles.engine.member import Member
from roles.engine.ssh.prompts import ssh_folder
from roles.lb.own_routes import visitors_path
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.journey import StartPageStep
from session_cluster.shared.cluster.reported_settings import with_reported
from session_cluster.shared.cluster.secrets import journey_secrets
from session_cluster.shared.visits.site import connection_error
from session_cluster.verify.report import FINDING_PROPERTY
from session_cluster.verify.target import Target, read_target
from tests.verify import inventory_hosts, masking
from tests.verify.deployed import Deployed, read_deployed
from tests.verify.evidence import Evidence
from tests.verify.inventory_hosts import TARGET
from tests.verify.without_session import example_journey

FOLDER = pytest.StashKey["TemporaryDirectory[str]"]()
EVIDENCE = pytest.StashKey[Evidence]()
# Checks of the generated nginx server block. They are skipped if nginx_site replaces that block.
GENERATED_SERVER_BLOCK_TESTS = ("test_names", "test_tls_options", "test_tls_sessions")


def pytest_addoption(parser: pytest.Parser) -> None:
    """Add the options for the inventory and for overrides, as for the deploy."""
    group = parser.getgroup("session cluster")
    group.addoption("--inventory", help="the inventory to verify, such as inventory/lab.py")
    group.addoption(
        "--data",
        action="append",
        default=[],
        metavar="KEY=VALUE",
        help="override a setting, as for the deploy",
    )


def pytest_configure(config: pytest.Config) -> None:
    """Read the inventory, so that errors in it are reported before any check runs."""
    config.pluginmanager.register(masking)
    inventory = config.getoption("--inventory")
    if inventory is None:
        raise pytest.UsageError("tests/verify needs --inventory, such as inventory/lab.py.")
    folder = ssh_folder()
    config.stash[FOLDER] = folder
    config.stash[EVIDENCE] = Evidence()
    try:
        target = read_target(inventory, config.getoption("--data"), Path(folder.name))
        journey_secrets(target.cluster.settings.journey)
        config.stash[TARGET] = target
    except RefusedError as error:
        folder.cleanup()
        raise pytest.UsageError(masked_failure(str(error))) from None
    config.pluginmanager.register(inventory_hosts)


def pytest_unconfigure(config: pytest.Config) -> None:
    """Close the connections and delete the temporary files."""
    if TARGET in config.stash:
        config.stash[TARGET].hang_up()
    if FOLDER in config.stash:
        config.stash[FOLDER].cleanup()


def pytest_ignore_collect(collection_path: Path, config: pytest.Config) -> bool | None:
    """Skip the checks of features that are not configured."""
    cluster = config.stash[TARGET].cluster
    settings = cluster.settings
    stem = collection_path.stem
    kind, _, profile = stem.rpartition("_")
    is_skipped = (
        (kind == "test_sessions" and profile != settings.session_profile)
        or (stem.startswith("test_tls") and not settings.uses_tls)
        or (stem == "test_names" and not settings.server_names)
        or (stem in GENERATED_SERVER_BLOCK_TESTS and settings.nginx_site)
        or (stem == "test_redis_hosts" and not cluster.redis_group.replicates)
        or (stem == "test_baseline" and not settings.baseline)
        or (stem == "test_redis_tls" and not (settings.own_redis_tls and settings.uses_redis))
        or (stem == "test_firewall" and settings.firewall == "off")
        or (stem == "test_virtual_ip" and not settings.virtual_ip)
    )
    return True if is_skipped else None


def pytest_generate_tests(metafunc: pytest.Metafunc) -> None:
    """Run a check once for each host with the role that it checks."""
    cluster = metafunc.config.stash[TARGET].cluster
    members = {
        "member": {member.name: member for member in cluster.members},
        "lb": {member.name: member for member in cluster.lb},
        "server": {member.name: member for member in cluster.app},
        "redis": {member.name: member for member in cluster.redis},
    }
    for name, by_name in members.items():
        if name in metafunc.fixturenames:
            metafunc.parametrize(name, by_name.values(), ids=by_name.keys(), scope="session")


@pytest.hookimpl(wrapper=True)
def pytest_pyfunc_call() -> Generator[None, object, object]:
    """Show a failed assertion without a traceback, as the fault is in the site, not the test."""
    try:
        return (yield)
    except AssertionError as error:
        raise pytest.fail.Exception(str(error), pytrace=not error.args) from None


@pytest.fixture(scope="session")
def cluster(target: Target) -> Cluster:
    """Return the validated settings and members."""
    return target.cluster


@pytest.fixture(scope="session")
def port_error(target: Target, lb: Member) -> OSError | None:
    """Return why this machine can't connect to a load balancer; None if it can."""
    address = target.logins[lb.name].route.address
    return connection_error(address, target.cluster.settings.visitor_port)


@pytest.fixture(autouse=True)
def _skip_visits_to_a_closed_port(request: pytest.FixtureRequest) -> None:
    visits = "lb" in request.fixturenames and request.path.stem not in ("test_hosts", "test_port")
    if visits and request.getfixturevalue("port_error"):
        reason = "this machine can't connect to the site, as test_port.py reports"
        if request.path.stem.startswith("test_sessions"):
            _skip_sessions(request, reason)
        pytest.skip(reason)


@pytest.fixture(autouse=True)
def _skip_sessions_without_a_page_of_the_app(request: pytest.FixtureRequest) -> None:
    own = request.config.stash[TARGET].cluster.settings.own_site
    if not (own and request.path.stem.startswith("test_sessions")):
        return
    settings = request.getfixturevalue("site").cluster.settings
    last = settings.journey[-1]
    if isinstance(last, StartPageStep) and not visitors_path(own, last.path):
        reason = (
            f"nginx_site doesn't pass {last.path} to the app. Set a journey with a page that it "
            "does pass"
        )
        _skip_sessions(request, reason, example_journey(settings))


def _skip_sessions(request: pytest.FixtureRequest, reason: str, advice: Sequence[str] = ()) -> None:
    lb = request.getfixturevalue("lb")
    request.getfixturevalue("evidence").skip_sessions(lb.name, reason, advice)


@pytest.fixture(scope="session")
def deployed(target: Target) -> Deployed:
    """Return what the app servers run, which may differ from the settings."""
    return read_deployed(target)


@pytest.fixture(scope="session")
def site(target: Target, deployed: Deployed) -> Target:
    """Return the target for visitors, with the paths and the cookie that the app has reported."""
    settings = with_reported(target.cluster.settings, deployed.reported)
    return replace(target, cluster=replace(target.cluster, settings=settings))


@pytest.fixture(scope="session")
def evidence(
    pytestconfig: pytest.Config, record_testsuite_property: Callable[[str, object], None]
) -> Iterator[Evidence]:
    """Collect the findings for the terminal and the JUnit file."""
    evidence = pytestconfig.stash[EVIDENCE]
    yield evidence
    for line in evidence.lines:
        record_testsuite_property(FINDING_PROPERTY, line)


def pytest_terminal_summary(
    terminalreporter: pytest.TerminalReporter, config: pytest.Config
) -> None:
    """Print the findings, even if checks failed."""
    if EVIDENCE in config.stash and config.stash[EVIDENCE].lines:
        profile = config.stash[TARGET].cluster.settings.session_profile
        inventory = shlex.quote(config.getoption("--inventory"))
        terminalreporter.section(f"verification of {inventory} ({profile})")
        for line in config.stash[EVIDENCE].lines:
            terminalreporter.write_line(line)


# As the outermost wrapper, this hook ends after the one in which pytest prints its totals.
@pytest.hookimpl(wrapper=True, tryfirst=True)
def pytest_sessionfinish(session: pytest.Session) -> Generator[None, None, None]:
    """End the output with the conclusions, because "37 passed, 1 skipped" looks like success."""
    yield
    evidence = session.config.stash[EVIDENCE]
    if reporter := session.config.pluginmanager.get_plugin("terminalreporter"):
        for line in evidence.advice:
            reporter.write_line(line)
        for line in evidence.conclusions:
            reporter.write_line(line, yellow=True)
