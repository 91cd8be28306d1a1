"""Each host has the packages, clock, units, ports and files that its roles need."""

import shlex
from concurrent.futures import Future

import pytest

from roles.agent.slots.names import second_port_of
from roles.engine.member import Member
from roles.engine.scripts import script_part
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.paths import Paths
from session_cluster.verify.target import Target
from tests.verify.evidence import Evidence, check
from tests.verify.expectations import MAX_CLOCK_DIFFERENCE, NO_SERVICES, bindings, files
from tests.verify.host_state import HostState, read_host_state
from tests.verify.in_parallel import read_each

NGINX_FUNCTIONS = "".join(
    map(script_part, ("engine/scripts/parts/basics.sh", "lb/scripts/parts/nginx.sh"))
)


@pytest.fixture(scope="session")
def states(target: Target, cluster: Cluster) -> dict[str, Future[HostState]]:
    return read_each(target, cluster.members, read_host_state)


@pytest.fixture
def state(states: dict[str, Future[HostState]], member: Member) -> HostState:
    return states[member.name].result()


def test_packages_are_installed(member: Member, state: HostState) -> None:
    missing = state.missing_packages
    check(
        member.name,
        "all packages for its roles are installed",
        expected=[],
        found=missing,
        command=f"dpkg -l {shlex.join(missing)}",
    )


def test_clock_is_right(member: Member, state: HostState) -> None:
    ahead = state.clock_ahead_seconds
    check(
        member.name,
        f"its clock is within {MAX_CLOCK_DIFFERENCE} s of this machine's",
        expected=True,
        found=abs(ahead) <= MAX_CLOCK_DIFFERENCE or f"{ahead:+.0f} s",
        command="date; timedatectl",
    )


def test_units_run_and_are_enabled(member: Member, state: HostState, evidence: Evidence) -> None:
    if not state.units:
        pytest.skip(NO_SERVICES)
    for unit, (running, enabled) in state.units.items():
        check(
            member.name,
            f"{unit} is running and enabled at boot",
            expected="running, enabled",
            found=f"{running}, {enabled}",
            command=f"systemctl status {unit}",
        )
        evidence.saw(member.name, f"{unit} is {running} and {enabled}")


def test_ports_are_bound_only_where_they_should_be(
    cluster: Cluster, member: Member, state: HostState, evidence: Evidence
) -> None:
    expected = bindings(cluster, member, state.has_ipv6)
    if not expected:
        pytest.skip("the kit has chosen no port on this host")
    found = state.bindings
    for expected_port, addresses in expected.items():
        port = _port_in_use(cluster, expected_port, {bound for bound, _ in found})
        check(
            member.name,
            f"port {port} is bound only to the expected addresses",
            expected=sorted(addresses),
            found=sorted({address for bound, address in found if bound == port}),
            command=f"ss -ltnp 'sport = :{port}'",
        )
        evidence.saw(member.name, f"port {port} is bound to {' and '.join(sorted(addresses))}")


def _port_in_use(cluster: Cluster, port: int, bound: set[int]) -> int:
    """Return `port`, or its blue-green alternative if `port` is an app port and isn't bound."""
    settings = cluster.settings
    is_apps = port in (settings.app_port, settings.actuator.port)
    return second_port_of(port) if is_apps and port not in bound else port


def test_files_have_their_owners_and_modes(
    cluster: Cluster, member: Member, state: HostState
) -> None:
    rules = files(cluster, member)
    if not rules:
        pytest.skip(NO_SERVICES)
    for rule in rules:
        command = f"sudo stat {rule.path}"
        exists = rule.path in state.files
        check(member.name, f"{rule.path} exists", expected=True, found=exists, command=command)
        mode, owner = state.files[rule.path]
        check(
            member.name,
            f"{rule.path} is owned by {rule.owner}",
            expected=rule.owner,
            found=owner if ":" in rule.owner else owner.partition(":")[0],
            command=command,
        )
        check(
            member.name,
            f"{rule.path} has a mode that is strict enough",
            expected=f"{rule.loosest:04o} or stricter",
            found=f"{mode:04o}" if mode & ~rule.loosest else f"{rule.loosest:04o} or stricter",
            command=command,
        )


def test_nginx_accepts_its_configuration(target: Target, lb: Member) -> None:
    result = target.host(lb).run("nginx -t")
    check(
        lb.name,
        "the nginx configuration is valid",
        expected="exit code 0",
        found=f"exit code {result.rc}" if result.succeeded else result.stderr.strip(),
        command="sudo nginx -t",
    )


def test_default_site_of_nginx_is_gone(target: Target, lb: Member) -> None:
    if target.host(lb).run("test -e %s", f"{target.paths.adopted}/state").succeeded:
        pytest.skip("the kit does not disable the default nginx site on an adopted host")
    query = f"{NGINX_FUNCTIONS}\nis_debians_site {Paths.default_site_link}"
    check(
        lb.name,
        "nginx's default welcome page is disabled (your own site may replace it)",
        expected=False,
        found=target.host(lb).run(query).succeeded,
        command=f"ls {Paths.default_site_link}",
    )
