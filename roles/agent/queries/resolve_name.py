"""Prints the addresses of a host name, in the order and number in which nginx gets them."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine


class HostName(NamedTuple):
    """The argument of `main`."""

    host_name: str


def main(machine: Machine, asked: HostName) -> None:
    # Like nginx, `getent ahosts` calls getaddrinfo() with AI_ADDRCONFIG.
    for line in machine.commands.output("getent", "ahosts", "--", asked.host_name).splitlines():
        if line.split()[1:2] == ["STREAM"]:
            machine.say(f"address {line.split()[0]}")
