"""The service on a load balancer that holds (delays) requests while their JVM restarts.

nginx queries this service over a Unix socket to learn where to send a request. The service holds
the request by delaying its response to that query. It also tells nginx when the disk is too full
for buffering responses.

Reloading the service starts a new process, which takes over the socket. The previous process
responds to its pending queries, and then exits.
"""

import os
from functools import cache, partial
from random import shuffle
from typing import NamedTuple

from roles.agent.deploy_lock import is_alive
from roles.agent.hold.backends import backends_in
from roles.agent.hold.choosing import choose
from roles.agent.hold.disk import update_full_disk_marker
from roles.agent.hold.holds import HoldContext, Holds, held, next_holds
from roles.agent.hold.probes import Probes
from roles.agent.hold.questions import RoutingQueryServer, listen
from roles.agent.hold.routes import routes_in
from roles.agent.machine.machine import Machine


class HoldSettings(NamedTuple):
    """The app's paths on a load balancer, and the timeout for the start of a JVM."""

    hold_socket: str
    hold_pid_file: str
    upstream_file: str
    announced_file: str
    lock_file: str
    nginx_temp_folder: str
    full_disk_marker: str
    readiness_timeout: int


def main(machine: Machine, site: HoldSettings) -> None:
    listener = listen(site.hold_socket)
    own_inode = _inode(machine, site.hold_socket)
    if process := os.fork():
        machine.files.write(site.hold_pid_file, f"{process}\n", 0o644)
        return
    questions, probes = RoutingQueryServer(listener, machine.clock), Probes(machine.clock)
    holds: Holds = {}
    is_replaced = False
    while not is_replaced or questions.are_open():
        is_replaced = _inode(machine, site.hold_socket) != own_inode
        questions.receive()
        holds = _poll_and_respond(machine, site, questions, probes, holds)
        update_full_disk_marker(machine.files, site.nginx_temp_folder, site.full_disk_marker)


def _poll_and_respond(
    machine: Machine,
    site: HoldSettings,
    questions: RoutingQueryServer,
    probes: Probes,
    holds: Holds,
) -> Holds:
    """Check the backends once, and tell nginx where to send each request that need not wait.

    Return the updated `holds`, which track the backends that are restarting.
    """
    # A cutover changes nginx's upstream file in three steps. It writes the new content to
    # `announced_file`, replaces the upstream file, and deletes `announced_file`.
    #
    # Read `announced_file` first, so that at least one read sees the new content. In the opposite
    # order, this code could read the old upstream file, and then find `announced_file` deleted.
    announced = machine.files.text(site.announced_file)
    upstream = machine.files.text(site.upstream_file)
    backends = backends_in(upstream)
    shuffle(backends)
    known = {each.id for each in backends}
    coming = [each for each in backends_in(announced) if each.id not in known and not each.held_by]
    routes = routes_in(announced or upstream)
    run_is_alive = partial(is_alive, machine, site.lock_file)
    context = HoldContext(int(machine.clock.now()), cache(probes.is_open), run_is_alive)
    holds = next_holds(backends, holds, context, site.readiness_timeout)
    questions.answer(partial(choose, routes, backends, coming, held(holds), context))
    return holds


def _inode(machine: Machine, path: str) -> int:
    status = machine.files.status(path)
    return status.inode if status else 0
