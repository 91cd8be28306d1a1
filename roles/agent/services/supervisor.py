"""Looks at both slots every second."""

from threading import Thread
from typing import NamedTuple

from roles.agent.deploy_lock import between_steps
from roles.agent.machine.machine import Machine
from roles.agent.machine.traffic import Traffic
from roles.agent.slots.hanging import Watchdog
from roles.agent.slots.layout import Layout
from roles.agent.slots.names import SLOTS
from roles.agent.slots.readiness import Readiness
from roles.agent.slots.redis_connections import RedisConnections
from roles.agent.slots.slot import read_slot, read_slots
from roles.agent.slots.supervising import Supervisor

LOOK_SECONDS = 1


class SupervisorSettings(NamedTuple):
    """A session lives `session_seconds` without a request; the unit follows a failover of Redis."""

    session_seconds: int
    follower_unit_file: str
    restart_hung_jvm: bool


def main(machine: Machine, layout: Layout, checks: Readiness, settings: SupervisorSettings) -> None:
    connections = RedisConnections(machine, layout, settings.follower_unit_file)
    # A restart of a slot keeps the loop below busy.
    Thread(target=_watch_connections, args=(machine, connections), daemon=True).start()
    # The kit's own requests come from loopback.
    traffic = Traffic(machine.clock, counts_loopback=False)
    supervisor = Supervisor(machine, checks, settings.session_seconds, traffic.idle_seconds)
    watchdog, has_work = Watchdog(supervisor, layout), True
    # A JVM examines its threads for as long as an earlier watchdog's question stays.
    machine.files.remove(*(slot.runtime(".suspect") for slot in read_slots(machine.files, layout)))
    while True:
        has_work = look_at_slots(supervisor, layout, has_work)
        if not has_work:
            traffic.stop()
        if settings.restart_hung_jvm:
            watchdog.look()
        machine.clock.sleep(LOOK_SECONDS)


def _watch_connections(machine: Machine, connections: RedisConnections) -> None:
    while True:
        connections.look()
        machine.clock.sleep(LOOK_SECONDS)


def look_at_slots(supervisor: Supervisor, layout: Layout, has_work: bool) -> bool:
    """Return whether they need another look."""
    files, is_needed = supervisor.machine.files, False
    # A run that leaves other work than a suspended slot restarts this service.
    if not has_work and not any(files.exists(f"{layout.slots}/{name}/suspended") for name in SLOTS):
        return False
    # Both first: a revert takes a whole start, and load balancers don't hold requests that long.
    for slot in read_slots(files, layout):
        supervisor.end_bad_candidate(slot)
    for name in SLOTS:
        with between_steps(supervisor.machine, layout.state) as is_free:
            # A step may have changed the slot meanwhile.
            is_needed |= not is_free or supervisor.look_at(read_slot(files, layout, name))
    return is_needed
