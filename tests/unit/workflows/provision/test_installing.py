"""Installing packages: the facts afterwards, and services that must not start yet."""

import subprocess
from types import SimpleNamespace

import pytest
from pyinfra.api.command import PyinfraCommand

from roles.app.java import DEVICE_LIBRARIES, FONT_LIBRARIES
from session_cluster.commands.deploy.hosts import install_packages, install_python, missing_packages
from session_cluster.shared.run.run import Run
from tests.unit.doubles.answering_hosts import AnsweringHosts
from tests.unit.doubles.examples import cluster
from tests.unit.doubles.role import FRESH_HOST


def install(run: Run, name: str, patch: pytest.MonkeyPatch) -> list[PyinfraCommand]:
    """Install a host's packages; return the commands that ran."""
    installing = SimpleNamespace(_inner=lambda **_: iter(["apt-get install"]))
    patch.setattr("roles.system.steps.apt", SimpleNamespace(packages=installing))
    member = run.cluster.member(name)
    commands = list(install_packages._inner(run=run, member=member))
    host = run.host(member)
    for command in commands:
        assert command.execute(host.state, host, {})
    return commands


def test_facts_are_read_again_after_package_installation(
    hosts: AnsweringHosts, run: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    lb, server = run.cluster.lb[0], run.cluster.app[0]
    assert run.facts(lb).nginx_version is None
    for name in (lb.name, server.name):
        hosts.all_facts[name] = [*FRESH_HOST.splitlines(), "nginx_version 1.26.3"]
    install(run, lb.name, monkeypatch)
    assert "apt-get install" in hosts.given["command"]["command"]
    assert run.facts(lb).nginx_version == "1.26.3"
    assert run.facts(server).nginx_version is None


@pytest.mark.parametrize(("candidate", "is_explained"), [("(none)", True), ("21.0.5", False)])
def test_java_that_apt_lacks_is_explained(hosts, monkeypatch, candidate, is_explained):
    run = hosts.run(java_package="openjdk-21-jre-headless")
    install(run, run.cluster.app[0].name, monkeypatch)
    apt = f"apt-get() {{ false; }}; apt-cache() {{ echo '  Candidate: {candidate}'; }}; "
    command = ["bash", "-c", apt + hosts.given["command"]["command"]]
    ended = subprocess.run(command, capture_output=True, text=True, check=False)
    assert ended.returncode == 1
    assert ("have no openjdk-21-jre-headless. Set java_package" in ended.stderr) is is_explained


def test_facts_of_host_with_all_packages_are_read_only_once(
    hosts: AnsweringHosts, run: Run, monkeypatch: pytest.MonkeyPatch
) -> None:
    server = run.cluster.app[0]
    needed = missing_packages(
        run.cluster, server, (), ["nftables", *FONT_LIBRARIES, *DEVICE_LIBRARIES]
    )
    installed = [f"package {name} installed" for name in needed]
    hosts.all_facts[server.name] = [*FRESH_HOST.splitlines(), *installed]
    found = run.facts(server)
    assert install(run, server.name, monkeypatch) == []
    assert run.facts(server) is found


@pytest.mark.parametrize(
    ("group", "found", "installs"),
    [("lb", "nginx", True), ("lb", "python3", False), ("redis", "nginx", True)],
)
def test_other_commands_install_python_where_it_is_missing(hosts, run, group, found, installs):
    member = getattr(run.cluster, group)[0]
    hosts.all_facts[member.name] = [*FRESH_HOST.splitlines(), f"package {found} installed"]
    assert bool(next(install_python._inner(run=run, member=member), None)) == installs


@pytest.mark.parametrize(("group", "unit"), [("redis", "redis-server"), ("lb", "nginx")])
def test_service_is_masked_while_its_package_is_installed(
    hosts: AnsweringHosts, run: Run, monkeypatch: pytest.MonkeyPatch, group: str, unit: str
) -> None:
    member = getattr(run.cluster, group)[0]
    install(run, member.name, monkeypatch)
    assert hosts.given["command"]["command"] == (
        f"trap 'systemctl unmask --runtime --quiet {unit}.service' EXIT && "
        f"systemctl mask --runtime --quiet {unit}.service && {{ apt-get install\n}}"
    )


@pytest.mark.parametrize("group", ["app", "lb"])
def test_no_service_is_masked_if_packages_start_none(
    hosts: AnsweringHosts, run: Run, monkeypatch: pytest.MonkeyPatch, group: str
) -> None:
    member = getattr(run.cluster, group)[0]
    hosts.all_facts[member.name] = [*FRESH_HOST.splitlines(), "package nginx installed"]
    install(run, member.name, monkeypatch)
    assert hosts.given["command"]["command"] == "apt-get install"


@pytest.mark.parametrize(
    ("tls", "needed"),
    [
        ("off", set()),
        ("self_signed", {"openssl"}),
        ("acme", {"openssl", "certbot"}),
    ],
)
def test_load_balancer_gets_packages_for_its_kind_of_certificate(
    tls: str, needed: set[str]
) -> None:
    site = cluster(server_names=["shop.example"], tls=tls)
    found = set(missing_packages(site, site.lb[0], set()))
    assert found & {"openssl", "certbot"} == needed
    assert not {"openssl", "certbot"} & set(missing_packages(site, site.app[0], set()))
