"""Prints a rollout's progress, and records its events for the report."""

from collections.abc import Callable, Collection, Iterable, Iterator
from contextlib import contextmanager
from time import time

from pyinfra import logger

from roles.agent.slots.facts import SlotFacts
from roles.agent.slots.reply import SlotReply
from roles.agent.steps.slot import Actions
from roles.engine.steps.run import FAILED, PHASE
from session_cluster.rollout.migration_log import outcomes, summary
from session_cluster.rollout.plan.actions import Action, Trait
from session_cluster.rollout.plan.limits import Limit
from session_cluster.rollout.plan.model import Plan, Slot, Step, listed
from session_cluster.shared.run.record import HealthCheckResult, RunRecord, Serving
from session_cluster.shared.run.run import Run

# A method of `Actions`, which runs on the app server.
SlotAction = Callable[[Actions], None]
# The prefix of each step's line in the output.
STEP = "- "
STRANDED = "nginx may no longer send some visitors to the server that has their sessions"
MOVES = (Actions.move, Actions.move_out)


def step_title(step: Step, plan: Plan) -> str:
    if step.action is Action.ROUTE:
        return f"{STEP}{'Cut over' if step is plan.cutover else step.action.label}"
    return f"{STEP}{step.action.label}: {listed(step.slots)}"


def phase_title(step: Step, plan: Plan) -> str:
    """Return the title of the phase that a step begins; "" if the current phase continues."""
    if step.action.has(Trait.PHASE):
        return f"{step.action.label}: {listed(step.slots)}"
    if step.action is Action.ACCEPT and any(slot.takes_saved for slot in step.slots):
        return f"{Action.MOVE.label}: {listed(step.slots)}"
    if step is not plan.cutover:
        return ""
    active = [slot for slot in plan.slots(Action.ACCEPT) if slot.state == "active"]
    return f"Cut over: {listed(active)}" if active else "Update nginx and the slots"


def count_moved_sessions(
    record: RunRecord, action: SlotAction, slot: Slot, reply: SlotReply
) -> None:
    """Record how many sessions a successful action has moved to another JVM."""
    kept = reply.sessions.kept if reply.sessions else 0
    # Keep one count per server, and overwrite it at each move. Adding the counts up would count a
    # session twice if it moves twice in one rollout. A draining slot (an old JVM that still serves
    # its existing visitors) has sessions of its own, so it gets a separate count.
    place = slot.key if slot.state == "draining" else slot.server
    if action is Actions.start:
        record.moved_by_candidate[slot.key] = kept
    elif action is Actions.accept and not slot.takes_saved:
        kept = record.moved_by_candidate.pop(slot.key, 0)
    if kept and action in (Actions.accept, Actions.stop):
        record.moved_sessions[place] = kept


class Progress:
    """Prints a rollout's events, and adds them to the record from which the report is written."""

    def __init__(self, run: Run) -> None:
        self.record, self.host_named = run.record, run.inventory.get_host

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
            self.record.note_uncounted_loss(STRANDED)
        if plan.may_leave_redis_in(step):
            self.record.has_begun_to_leave_redis = True

    def nginx_reloaded(self, process_of: Callable[[Slot], int | None]) -> None:
        """Record the crash of a sharing JVM before nginx knew that the other JVM can stand in."""
        while self.record.unrouted_givers:
            (server, name), process = self.record.unrouted_givers.popitem()
            if process_of(giver := Slot(server, name)) != process:
                self.record.note_uncounted_loss(f"the JVM of {giver} has crashed", is_accident=True)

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

    def action_unanswered(self, action: SlotAction) -> None:
        """Record what an action without a reply may have done."""
        self.record.started |= action is Actions.start
        self.record.has_uncounted_moves |= action in MOVES

    def action_replied(
        self, action: SlotAction, slot: Slot, before: SlotFacts, reply: SlotReply
    ) -> None:
        """Record and print the effects that an action has had, whether or not it succeeded."""
        self.record.started |= action is Actions.start
        if action is Actions.share:
            self.record.unrouted_givers[slot.server, slot.name] = before.process
        if action in MOVES:
            self._count_move(action, slot, reply.moved)
        self.warn(slot.server, (f"{slot.name}: {warning}." for warning in reply.warnings))
        migrations = outcomes(reply.migration_lines, has_started=reply.started is not None)
        self.record.migrations |= {(slot.server, name): each for name, each in migrations.items()}
        self.say(slot.server, summary(migrations))
        if not (failure := reply.failure):
            self._action_succeeded(action, slot, reply)
        elif failure.staying:
            earlier = before.staying if before.is_shared else before.sessions or 0
            self.record.moved_sessions[slot.server] = max(earlier - failure.staying, 0)
        elif action is Actions.start and not failure.is_refusal:
            check = "readiness" if failure.reason.startswith("readiness:") else "start"
            self._note_check(slot, check, failure.seconds, has_passed=False)

    def _count_move(self, action: SlotAction, slot: Slot, count: int | None) -> None:
        if count is None:
            self.record.has_uncounted_moves = True
        elif action is Actions.move:
            self.record.moved_sessions[slot.server] = count
            self.say(slot.server, [f"{slot.name}: sessions moved into Redis: {count}"])
        else:
            self.record.moved_sessions[slot.server] += count

    def _note_check(self, slot: Slot, check: str, seconds: float, has_passed: bool) -> None:
        result = HealthCheckResult(slot.server, check, round(float(seconds), 2), has_passed)
        self.record.checks.append(result)

    def _action_succeeded(self, action: SlotAction, slot: Slot, reply: SlotReply) -> None:
        if started := reply.started:
            self._note_check(slot, "start", started.start_seconds, has_passed=True)
            self._note_check(slot, "readiness", started.readiness_seconds, has_passed=True)
        if sessions := reply.sessions:
            text = f"{slot.name}: sessions kept: {sessions.kept}, lost: {sessions.lost}"
            if sessions.lost:
                self.warn(slot.server, [f"{text}. {Limit.END}"])
            # Skip the line if a stopped JVM neither kept nor lost sessions. "kept: 0" would look
            # like a loss, although the sessions may all have moved into Redis before the stop.
            elif sessions.kept or action is not Actions.stop:
                self.say(slot.server, [text])
        if action is Actions.start:
            self.record.candidate_cookies.update(filter(None, [reply.cookie]))
            self.record.lost_by_candidate[slot.key] = reply.lost
        elif action in (Actions.accept, Actions.revert, Actions.stop):
            self.record.lost_by_candidate.pop(slot.key, None)
            self.record.has_ended_sessions |= reply.lost != 0
        if action is Actions.accept:
            self.record.cookies[slot.id] = reply.cookie
        count_moved_sessions(self.record, action, slot, reply)

    def serves(self, address: str, slot: Slot) -> None:
        release = slot.revision.rpartition(".")[0]
        self.record.releases.append(Serving(time(), address, release, slot.revision, slot.profile))
