"""The supervisor service, which checks an app server's two slots (JVM instances) every second.

The service stops or restarts a slot that has finished draining. If a deploy dies while it is
restarting a slot, the service rolls that slot back. The service also restarts hung JVMs, closes
connections to an unreachable Redis host, and deletes old temporary files.
"""

from threading import Thread
from typing import NamedTuple

from roles.agent.deploy_lock import try_step_lock
from roles.agent.machine.machine import Machine
from roles.agent.machine.traffic import Traffic
from roles.agent.slots.hanging import Watchdog
from roles.agent.slots.layout import Layout
from roles.agent.slots.names import SLOTS
from roles.agent.slots.readiness import Readiness
from roles.agent.slots.redis_connections import RedisConnections
from roles.agent.slots.slot import read_slot, read_slots
from roles.agent.slots.supervising import Supervisor
from roles.agent.slots.temporary_files import clean_temporary_files

LOOK_SECONDS = 1
# A JVM in a crash loop can leave many megabytes a minute.
CLEANING_SECONDS = 300


class SupervisorSettings(NamedTuple):
    """The settings of the supervisor service."""

    # The setting session_timeout; 0 if each slot has the timeout of its JAR.
    session_seconds: int
    # The path of a systemd unit file that contains Redis's port. With Sentinel, the supervisor
    # reads the port from this file to find the app's connections to Redis.
    follower_unit_file: str
    restart_hung_jvm: bool


def main(machine: Machine, layout: Layout, checks: Readiness, settings: SupervisorSettings) -> None:
    connections = RedisConnections(machine, layout, settings.follower_unit_file)
    # Use threads, because restarting a slot blocks the loop below.
    Thread(target=_watch_connections, args=(machine, connections), daemon=True).start()
    Thread(target=_keep_cleaning, args=(machine, layout), daemon=True).start()
    # The kit's own requests come from loopback, and must not keep a draining slot alive.
    traffic = Traffic(machine.clock, counts_loopback=False)
    supervisor = Supervisor(machine, checks, settings.session_seconds, traffic.idle_seconds)
    watchdog, has_work = Watchdog(supervisor, layout), True
    # Remove `.suspect` files left over from before this service restarted. The watchdog creates
    # this file to make a possibly hung JVM report on its threads. The JVM keeps reporting as long
    # as the file exists.
    machine.files.remove(*(slot.runtime(".suspect") for slot in read_slots(machine.files, layout)))
    while True:
        has_work = supervise_slots(supervisor, layout, has_work)
        if not has_work:
            traffic.stop()
        if settings.restart_hung_jvm:
            watchdog.look()
        machine.clock.sleep(LOOK_SECONDS)


def _watch_connections(machine: Machine, connections: RedisConnections) -> None:
    while True:
        connections.look()
        machine.clock.sleep(LOOK_SECONDS)


def _keep_cleaning(machine: Machine, layout: Layout) -> None:
    while True:
        try:
            clean_temporary_files(machine, layout)
        except OSError as error:
            machine.say(f"could not clean the temporary files: {error}")
        machine.clock.sleep(CLEANING_SECONDS)


def supervise_slots(supervisor: Supervisor, layout: Layout, has_work: bool) -> bool:
    """Do any pending work on both slots; return whether the slots must be checked again.

    `has_work` is the result of the previous call, or True after this service has started. A deploy
    restarts this service to announce new work, such as a slot to drain.
    """
    files, must_recheck = supervisor.machine.files, False
    # The file `suspended` exists while a deploy restarts a slot. Check such a slot even if
    # `has_work` is False, because the deploy could die and leave the slot stopped.
    if not has_work and not any(files.exists(f"{layout.slots}/{name}/suspended") for name in SLOTS):
        return False
    # A deploy that dies can leave a candidate (a new JVM that hasn't passed its health checks) in
    # each slot. Kill all abandoned candidates before `look_at` rolls back either slot. A rollback
    # is slow, and the other slot's candidate would serve visitors in the meantime.
    for slot in read_slots(files, layout):
        supervisor.end_bad_candidate(slot)
    for name in SLOTS:
        with try_step_lock(supervisor.machine, layout.state) as is_free:
            # Read the slot again under the lock, because a deploy's step may have changed it.
            must_recheck |= not is_free or supervisor.look_at(read_slot(files, layout, name))
    return must_recheck
