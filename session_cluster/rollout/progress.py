"""Prints a rollout's progress, and records its events for the report."""

from collections.abc import Collection, Iterable, Iterator
from contextlib import contextmanager
from time import time

from pyinfra import logger

from roles.agent.facts import Found
from roles.app.facts import SlotFacts
from roles.engine.steps.run import FAILED, PHASE
from session_cluster.rollout.migration_log import outcomes
from session_cluster.rollout.plan.limits import Limit
from session_cluster.rollout.plan.model import Plan, Slot, Step, listed
from session_cluster.shared.reports.record import HealthCheckResult, RunRecord, record_of
from session_cluster.shared.run.run import Run

TITLES = {
    "probe": "Check that the others respond",
    "suspend": "Save the sessions and stop",
    "start": "Start",
    "check": "Run the health checks",
    "accept": "Record as healthy",
    "recheck": "Run the journey on the previous release",
    "revert": "Return to the last checked state",
    "share": "Hand the sessions over",
    "try_redis": "Test the sessions with the app's serializer",
    "try_move": "Test whether Redis can keep the sessions",
    "move": "Move the sessions into Redis",
    "assign": "Share out the sessions in Redis",
    "move_out": "Move the sessions out of Redis",
    "drain": "Drain",
    "stop": "Stop",
    "watch": "Watch the release",
}
# The output groups steps into phases, each with its own title. These actions begin a new phase.
PHASES = ("suspend", "start", "check", "recheck", "revert", "watch", "share", "move", "move_out")
# The prefix of each step's line in the output.
STEP = "- "


def step_title(step: Step, plan: Plan) -> str:
    if step.action == "route":
        return f"{STEP}{'Cut over' if step is plan.cutover else 'Route requests'}"
    return f"{STEP}{TITLES[step.action]}: {listed(step.slots)}"


def phase_title(step: Step, plan: Plan) -> str:
    """Return the title of the phase that a step begins; "" if the current phase continues."""
    if step.action in PHASES:
        return f"{TITLES[step.action]}: {listed(step.slots)}"
    if step.action == "accept" and any(slot.takes_saved for slot in step.slots):
        return f"{TITLES['move']}: {listed(step.slots)}"
    if step is not plan.cutover:
        return ""
    active = [slot for slot in plan.slots("accept") if slot.state == "active"]
    return f"Cut over: {listed(active)}" if active else "Update nginx and the slots"


def count_lost_sessions(
    record: RunRecord, action: str, slot: Slot, before: SlotFacts, output: Found
) -> None:
    """Record how many sessions a successful action has ended."""
    lost = next((int(counts.split()[1]) for counts in output["sessions"]), None)
    jvm = (slot.server, before.process)
    was_running = (before.listens and jvm not in record.stopped) or before.is_suspended
    if action == "stop":
        record.stopped.add(jvm)
    had_sessions = before.profile.saves_sessions and was_running and before.sessions != 0
    had_sessions |= action == "start" and slot.loads_exported
    if lost is None and not had_sessions:
        lost = 0
    if action == "start":
        # Record the loss as provisional. If the new JVM fails its health checks, the previous
        # release restarts and loads the saved sessions again. If the new JVM passes, the action
        # "accept" makes the loss final.
        record.lost_by_candidate[slot.key] = lost
    elif action in ("revert", "stop"):
        record.lost_by_candidate.pop(slot.key, None)
        record.lost_sessions.append(lost)
    elif action == "accept":
        at_start = record.lost_by_candidate.pop(slot.key, 0)
        record.lost_sessions.append((lost or 0) if slot.takes_saved else at_start)


def count_moved_sessions(record: RunRecord, action: str, slot: Slot, output: Found) -> None:
    """Record how many sessions a successful action has moved to another JVM."""
    kept = next((int(counts.split()[0]) for counts in output["sessions"]), 0)
    # Keep one count per server, and overwrite it at each move. Adding the counts up would count a
    # session twice if it moves twice in one rollout. A draining slot (an old JVM that still serves
    # its existing visitors) has sessions of its own, so it gets a separate count.
    place = slot.key if slot.state == "draining" else slot.server
    if action == "start":
        record.moved_by_candidate[slot.key] = kept
    elif action == "accept" and not slot.takes_saved:
        kept = record.moved_by_candidate.pop(slot.key, 0)
    if kept and action in ("accept", "stop"):
        record.moved_sessions[place] = kept


class Progress:
    """Prints a rollout's events, and adds them to the record from which the report is written."""

    def __init__(self, run: Run) -> None:
        self.record, self.host_named = record_of(run), run.inventory.get_host

    def say(self, host: str, lines: Iterable[str]) -> None:
        for line in lines:
            self.host_named(host).log(line)

    def warn(self, host: str, lines: Iterable[str]) -> None:
        for line in lines:
            self.host_named(host).log_styled(line, fg="yellow", log_func=logger.warning)

    def step_begins(self, step: Step, plan: Plan) -> None:
        phase = phase_title(step, plan)
        self.record.begin_phase(phase)
        logger.info(step_title(step, plan), extra={PHASE: phase})
        # Record these losses before the step, which may fail after it has changed some hosts.
        if step.strands_sessions:
            self.record.lost_sessions.append(None)
        if plan.may_leave_redis_in(step):
            self.record.has_begun_to_leave_redis = True

    def plan_completed(self, plan: Plan) -> None:
        self.record.has_left_redis |= plan.gives_up_redis

    def phase_begins(self, title: str) -> None:
        """Begin an output phase that doesn't correspond to a step of the plan."""
        self.record.begin_phase(title)
        logger.info(f"{STEP}{title}", extra={PHASE: title})

    def step_failed(self) -> None:
        logger.info("That step has failed.", extra={PHASE: FAILED})
        self.record.fail_phase()

    @contextmanager
    def counting_imports(self, slots: Collection[Slot]) -> Iterator[None]:
        """Count the sessions that leave Redis during the block, then print each server's total."""
        moved = self.record.moved_sessions
        moved |= {slot.server: 0 for slot in slots}
        yield
        for slot in slots:
            self.say(
                slot.server, [f"{slot.name}: sessions moved out of Redis: {moved[slot.server]}"]
            )

    def action_ran(self, action: str, slot: Slot, output: Found) -> None:
        """Record and print the effects that an action has had, whether or not it succeeded."""
        if action in ("suspend", "start", "revert", "stop", "share", "move", "move_out"):
            self.record.changed.add((slot.server, slot.name))
        self.record.started |= action == "start"
        for count in output["moved"]:
            self.record.moved_sessions[slot.server] = int(count)
            self.say(slot.server, [f"{slot.name}: sessions moved into Redis: {count}"])
        for count in output["imported"]:
            self.record.moved_sessions[slot.server] += int(count)
        self.record.has_uncounted_moves |= bool(output["uncounted"])
        if output["crashed"]:
            self.record.has_crashed = True
            self.record.lost_sessions.append(None)
        self.warn(slot.server, (f"{slot.name}: {cause}." for cause in output["cause"]))
        for name, outcome in outcomes(output["migration"]).items():
            self.record.migrations[slot.server, name] = outcome
            self.say(slot.server, [f"migration {name}: {outcome}"])

    def start_failed(self, slot: Slot, output: Found) -> None:
        check, seconds = output["failure"][0].partition(":")[0], float(output["failed_after"][0])
        self.record.checks.append(HealthCheckResult(slot.server, check, seconds, False))

    def action_succeeded(self, action: str, slot: Slot, before: SlotFacts, output: Found) -> None:
        for times in output["times"]:
            began, started, ready = map(float, times.split())
            for check, seconds in (("start", started - began), ("readiness", ready - started)):
                self.record.checks.append(
                    HealthCheckResult(slot.server, check, round(seconds, 2), True)
                )
        for counts in output["sessions"]:
            kept, lost = counts.split()
            text = f"{slot.name}: sessions kept: {kept}, lost: {lost}"
            if lost != "0":
                self.warn(slot.server, [f"{text}. {Limit.END}"])
            # Skip the line if a stopped JVM neither kept nor lost sessions. "kept: 0" would look
            # like a loss, although the sessions may all have moved into Redis before the stop.
            elif kept != "0" or action != "stop":
                self.say(slot.server, [text])
        if action == "start":
            self.record.candidate_cookies.update(output["cookie"])
        if action == "accept":
            self.record.cookies[slot.id] = "".join(output["cookie"])
        count_lost_sessions(self.record, action, slot, before, output)
        count_moved_sessions(self.record, action, slot, output)

    def stop_declined(self, slot: Slot, before: SlotFacts, staying: int) -> None:
        earlier = before.staying if before.is_shared else before.sessions or 0
        self.record.moved_sessions[slot.server] = max(earlier - staying, 0)

    def serves(self, address: str, revision: str) -> None:
        self.record.releases.append((time(), address, revision.rpartition(".")[0]))
