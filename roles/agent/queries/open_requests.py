"""Reports a load balancer's pending requests, which nginx doesn't log until they have ended."""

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


class OpenRequests(NamedTuple):
    """The reply."""

    # How long each request has waited for an app server, in seconds.
    waits: list[float]
    # The number of requests that nginx is delaying during a restart.
    held: int
    # nginx's uptime.
    nginx_seconds: int


def main(machine: Machine, asked: AppPorts) -> OpenRequests:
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
    # A reload doesn't rewrite the PID file, so the file's age is nginx's uptime.
    started = machine.files.status(PID_FILE)
    uptime = max(0, int(clock.now() - started.modified)) if started else 0
    return OpenRequests(waits, len(held()), uptime)
