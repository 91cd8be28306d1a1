"""Prints what a load balancer's access log lacks: nginx logs a request only when it has ended."""

from typing import NamedTuple

from roles.agent.machine.machine import Machine
from roles.agent.machine.network import waiting_requests

PID_FILE = "/run/nginx.pid"


class AppPorts(NamedTuple):
    """The app's ports, and the seconds that requests which are open now get to end."""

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
    # A reload doesn't write it.
    started = machine.files.status(PID_FILE)
    machine.say(f"nginx_seconds {max(0, int(clock.now() - started.modified)) if started else 0}")
