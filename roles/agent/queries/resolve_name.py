"""Finds the addresses of a host name, in the order and number in which nginx gets them."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine


class HostName(NamedTuple):
    """The argument of `main`."""

    host_name: str


class Resolved(NamedTuple):
    """The reply."""

    addresses: list[str]


def main(machine: Machine, asked: HostName) -> Resolved:
    # Like nginx, `getent ahosts` calls getaddrinfo() with AI_ADDRCONFIG.
    lines = machine.commands.output("getent", "ahosts", "--", asked.host_name).splitlines()
    return Resolved([line.split()[0] for line in lines if line.split()[1:2] == ["STREAM"]])
