"""Prints a load balancer's pending requests, which nginx doesn't log until they have ended."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.machine.network import waiting_requests

PID_FILE = "/run/nginx.pid"


class AppPorts(NamedTuple):
    """The ports and the socket on which to look for pending requests.

    `ports` are the app's ports. `hold_socket` belongs to the kit's service that delays requests
    during a restart. `patience` is the number of seconds to wait for pending requests to end.
    """

    ports: str
    patience: int
    hold_socket: str


def main(machine: Machine, asked: AppPorts) -> None:
    clock, ports = machine.clock, [int(port) for port in asked.ports.split()]

    def held() -> list[str]:
        sockets = ("ss", "-Hx", "state", "established", "src", asked.hold_socket)
        return machine.commands.output(*sockets).splitlines()

    clock.wait_for(lambda: not held(), asked.patience)
    began, waits = clock.now(), list[float]()

    def have_ended() -> bool:
        passed = clock.now() - began
        found = waiting_requests(machine.commands, "client", ports)
        waits[:] = (seconds for seconds in found if seconds >= passed)
        return not waits

    clock.wait_for(have_ended, asked.patience)
    for seconds in waits:
        machine.say(f"waits {seconds}")
    machine.say(f"held_requests {len(held())}")
    # A reload doesn't rewrite the PID file, so the file's age is nginx's uptime.
    started = machine.files.status(PID_FILE)
    machine.say(f"nginx_seconds {max(0, int(clock.now() - started.modified)) if started else 0}")
