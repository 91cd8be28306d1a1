"""Reads a host's packages, clock, units, ports and files.

testinfra's modules for services and sockets would first run six commands to detect the system.
"""

import shlex
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from testinfra.host import Host

from roles.app.java import DEFAULT_PACKAGE
from roles.engine.member import Member
from roles.system.steps import TIME_PACKAGES
from session_cluster.commands.deploy.hosts import missing_packages
from session_cluster.shared.run.gathering import OPENS_IPV6_SOCKET
from session_cluster.verify.target import Target
from tests.verify.expectations import files, parse_bindings, units


@dataclass(frozen=True)
class HostState:
    """What a host has of the things that its roles need."""

    missing_packages: Sequence[str]
    clock_ahead_seconds: float
    # Each unit's state, as in ("running", "not enabled").
    units: Mapping[str, tuple[str, str]]
    has_ipv6: bool
    # The port and address of each listening TCP socket.
    bindings: Sequence[tuple[int, str]]
    # The mode and owner of each file that exists.
    files: Mapping[str, tuple[int, str]]


def read_host_state(target: Target, member: Member) -> HostState:
    host, cluster = target.host(member), target.cluster
    return HostState(
        missing_packages=_missing_packages(target, member),
        clock_ahead_seconds=int(host.check_output("date +%s")) - time.time(),
        units={unit: _unit_state(host, unit) for unit in units(cluster, member)},
        has_ipv6=host.run(OPENS_IPV6_SOCKET).succeeded,
        bindings=parse_bindings(host.run("ss -Hltn").stdout),
        files=_modes_and_owners(host, [rule.path for rule in files(cluster, member)]),
    )


def _missing_packages(target: Target, member: Member) -> list[str]:
    # Don't require the default Java package, because the deploy may have installed a newer one. The
    # check that the app's unit is running covers Java.
    needed = missing_packages(target.cluster, member, {*TIME_PACKAGES, DEFAULT_PACKAGE})
    query = (
        f"dpkg-query -W -f '${{Package}} ${{Status}}\\n' {shlex.join([*needed, *TIME_PACKAGES])}"
    )
    output = target.host(member).run(query).stdout.splitlines()
    installed = {line.split()[0] for line in output if line.endswith(" ok installed")}
    missing = [name for name in needed if name not in installed]
    if installed.isdisjoint(TIME_PACKAGES):
        missing.append(TIME_PACKAGES[0])
    return missing


def _unit_state(host: Host, unit: str) -> tuple[str, str]:
    is_running = host.run("systemctl is-active %s", unit).succeeded
    is_enabled = host.run("systemctl is-enabled %s", unit).succeeded
    return "running" if is_running else "not running", "enabled" if is_enabled else "not enabled"


def _modes_and_owners(host: Host, paths: Sequence[str]) -> dict[str, tuple[int, str]]:
    lines = host.run(f"stat -Lc '%a %U:%G %n' {shlex.join(paths)}").stdout.splitlines()
    fields = (line.split(" ", 2) for line in lines)
    return {path: (int(mode, 8), owner) for mode, owner, path in fields}
