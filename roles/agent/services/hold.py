"""Holds a load balancer's requests while their slot restarts.

A start and a reload are the same: the new process takes the socket over. The one before it answers
the requests that it holds, and then ends.
"""

import os
from functools import cache, partial
from random import shuffle
from typing import NamedTuple

from roles.agent.deploy_lock import is_alive
from roles.agent.earlier_formats.perl_hold import EarlierService
from roles.agent.hold.backends import backends_in
from roles.agent.hold.choosing import address_for
from roles.agent.hold.holds import Holds, Moment, held, next_holds
from roles.agent.hold.probes import Probes
from roles.agent.hold.questions import Questions, listen
from roles.agent.machine.machine import Machine


class HoldSettings(NamedTuple):
    """An app's files on a load balancer, and the time that its slots may take to start."""

    hold_socket: str
    hold_pid_file: str
    upstream_file: str
    lock_file: str
    readiness_timeout: int


def main(machine: Machine, site: HoldSettings) -> None:
    listener = listen(site.hold_socket)
    own_inode = _inode(machine, site.hold_socket)
    if process := os.fork():
        machine.files.write(site.hold_pid_file, f"{process}\n", 0o644)
        return
    # systemd sets this for a reload.
    earlier = EarlierService(machine, int(os.environ.get("MAINPID", "0")), site.hold_socket)
    questions, probes = Questions(listener, machine.clock), Probes(machine.clock)
    holds: Holds = {}
    is_replaced = False
    while not is_replaced or questions.are_open() or earlier.is_running:
        is_replaced = _inode(machine, site.hold_socket) != own_inode
        questions.receive()
        holds = _look(machine, site, questions, probes, holds)
        earlier.end_if_idle()


def _look(
    machine: Machine, site: HoldSettings, questions: Questions, probes: Probes, holds: Holds
) -> Holds:
    """Look at the backends once, and answer what can be answered."""
    backends = backends_in(machine.files.text(site.upstream_file))
    shuffle(backends)
    run_is_alive = partial(is_alive, machine, site.lock_file)
    moment = Moment(int(machine.clock.now()), cache(probes.is_open), run_is_alive)
    holds = next_holds(backends, holds, moment, site.readiness_timeout)
    questions.answer(partial(address_for, backends=backends, held=held(holds), moment=moment))
    return holds


def _inode(machine: Machine, path: str) -> int:
    status = machine.files.status(path)
    return status.inode if status else 0
