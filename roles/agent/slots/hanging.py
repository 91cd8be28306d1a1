"""A watchdog that restarts a hung JVM. It runs in the supervisor, a service on each app server.

A timeout alone doesn't justify a restart, because the JVM may be busy or waiting for the database.
So the watchdog also examines the process and its threads.
"""

from signal import SIGCONT, SIGQUIT
from typing import NamedTuple

from roles.agent.deploy_lock import has_live_run, try_step_lock
from roles.agent.machine.network import waiting_requests
from roles.agent.slots import handover
from roles.agent.slots.actuator import url_of
from roles.agent.slots.counts import count_sessions, numbers_in, read_report
from roles.agent.slots.layout import Layout
from roles.agent.slots.slot import HostSlot, is_suspended, read_slots
from roles.agent.slots.supervising import Supervisor

# When a visitor's request has waited WAITING_SECONDS, the watchdog sends the JVM a probe, an HTTP
# request with a timeout of 4 s. The watchdog checks for waiting requests every POLL_SECONDS.
WAITING_SECONDS, POLL_SECONDS = 3, 3
# How many probes must fail before a restart. The limit counts probes rather than seconds, so that a
# JVM doesn't seem hung just because the hypervisor has paused the whole host. A JVM that still uses
# the CPU gets PROBES_IF_BUSY probes, to allow for a long garbage collection or heap dump.
LEAST_PROBES, PROBES_IF_BUSY = 3, 24
# A JVM counts as stuck if none of its requests has made progress for STUCK_SECONDS.
# LONG_STUCK_SECONDS applies instead if a restart could lose sessions. It also applies if a
# request's thread is waiting with a timeout, because that wait will end by itself.
STUCK_SECONDS, LONG_STUCK_SECONDS = 8, 60
DUMP_SECONDS = 2
# After a deploy, the old JVM may keep serving its visitors until a deadline (the `linger` setting).
# The supervisor then restarts that JVM with the new release. The restart must begin on time,
# because the load balancers start delaying requests at the same deadline. A probe would block the
# supervisor, so the watchdog pauses for this many seconds before and after the deadline.
BEFORE_LINGER_SECONDS = 10
FROZEN = "frozen"


class FailedProbe(NamedTuple):
    """A JVM's state after a failed probe.

    `is_stopped` is true if a signal such as SIGSTOP has paused the process. `ticks` grows while the
    process uses the CPU. `threads` has the counters that the kit's Java library reports about the
    app's threads (library/README.md).
    """

    process: int
    is_stopped: bool
    ticks: int
    threads: dict[str, int]


def cause_of(silences: list[FailedProbe], has_sessions: bool) -> str:
    """Return the cause of a hang in one word, or "" if it isn't certain that the JVM has hung."""
    if len(silences) < LEAST_PROBES:
        return ""
    recent, threads = silences[-LEAST_PROBES:], silences[-1].threads
    if all(each.is_stopped for each in recent):
        return "stopped"
    if threads.get("deadlocked"):
        return "deadlocked"
    needs_long_limit = has_sessions or threads.get("timed")
    if threads.get("stuck", 0) >= (LONG_STUCK_SECONDS if needs_long_limit else STUCK_SECONDS):
        return "stuck"
    unchanged = sum(each.threads == threads for each in silences)
    needed = LEAST_PROBES if recent[0].ticks == recent[-1].ticks else PROBES_IF_BUSY
    return FROZEN if threads and unchanged >= needed else ""


class Watchdog:
    """Monitors both JVMs, and sends probes only after a request has waited too long."""

    def __init__(self, supervisor: Supervisor, layout: Layout) -> None:
        self._supervisor, self._machine, self._layout = supervisor, supervisor.machine, layout
        self._failed_probes: dict[str, list[FailedProbe]] = {}
        self._last_look = 0.0

    def look(self) -> None:
        files, now = self._machine.files, self._machine.clock.now()
        if not self._failed_probes and abs(now - self._last_look) < POLL_SECONDS:
            return
        self._last_look, slots = now, read_slots(files, self._layout)
        if any(abs(slot.record.until - now) < BEFORE_LINGER_SECONDS for slot in slots):
            return
        for slot in slots:
            is_unresponsive = slot.state != "empty" and self._is_unresponsive(slot)
            if not is_unresponsive or self._examine(slot):
                self._failed_probes.pop(slot.name, None)
                files.remove(slot.runtime(".suspect"))

    def _is_unresponsive(self, slot: HostSlot) -> bool:
        machine, checks, port = self._machine, self._supervisor.checks, slot.record.port
        if is_suspended(machine.files, slot):
            return False
        waits = waiting_requests(machine.commands, "server", [port])
        if slot.name not in self._failed_probes and max(waits, default=0) < WAITING_SECONDS:
            return False
        readiness = url_of(machine.files, slot, "Readiness", checks.readiness, checks.url_address)
        # Probe the visitors' port, because a separate Actuator port has its own thread pool. Use
        # OPTIONS, because a GET may create a session.
        url = f"http://{checks.url_address}:{port}/{readiness.split('/', 3)[3]}"
        answer = machine.network.ask_from_loopback(url, "OPTIONS")
        return not answer.status and machine.network.listens(port)

    def _examine(self, slot: HostSlot) -> bool:
        """Record a failed probe, and restart the JVM if it has hung; return whether it has hung."""
        machine, processes = self._machine, self._machine.processes
        machine.files.write(slot.runtime(".suspect"), "")
        process = machine.systemd.main_process(slot.unit)
        threads = numbers_in(read_report(machine.files, slot.runtime("/threads")))
        earlier = [
            each for each in self._failed_probes.get(slot.name, []) if each.process == process
        ]
        last = FailedProbe(
            process, processes.is_stopped(process), processes.ticks(process), threads
        )
        self._failed_probes[slot.name] = probes = [*earlier[-PROBES_IF_BUSY:], last]
        has_sessions = slot.record.profile.saves_sessions and not handover.is_shared(
            machine.files, slot
        )
        if cause := process and cause_of(probes, has_sessions):
            self._dump_threads(slot, process, cause)
            self._restart(slot, process, has_sessions, can_save=cause != FROZEN)
        return bool(cause)

    def _dump_threads(self, slot: HostSlot, process: int, cause: str) -> None:
        machine = self._machine
        machine.say(f"{slot.name} is {cause}, and restarts after a thread dump")
        # The file's mtime records when the JVM hung, but `files.write` keeps the old mtime if the
        # content is unchanged. Including the PID makes the content differ each time.
        machine.files.write(slot.runtime(".hung"), f"{cause}\n{process}\n")
        for signal in (SIGQUIT, SIGCONT):
            machine.processes.send(process, signal)
        machine.clock.sleep(DUMP_SECONDS)

    def _restart(self, slot: HostSlot, process: int, has_sessions: bool, can_save: bool) -> None:
        machine = self._machine
        with try_step_lock(machine, self._layout.state) as is_free:
            if machine.systemd.main_process(slot.unit) != process:
                return
            # During a deploy, kill the JVM instead of restarting it with its sessions. A deploy can
            # handle a crash, but doesn't expect the supervisor to restart a JVM.
            no_deploy_is_running = is_free and not has_live_run(machine, self._layout.lock_file)
            if has_sessions and can_save and no_deploy_is_running:
                self._supervisor.restart(slot, "it has hung")
                return
            lost = count_sessions(machine, slot).real if has_sessions else 0
            machine.systemd.kill(slot.unit)
            self._supervisor.note_lost(slot, lost)
