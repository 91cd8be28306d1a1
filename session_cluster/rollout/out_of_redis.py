"""Moves sessions out of Redis when a site switches to the `sticky` profile.

The control machine lists the session IDs in Redis, and divides them among the app servers. Each
server then moves its share of the sessions into the memory of a slot.
"""

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import partial

from gevent.pool import Group

from roles.agent.queries import list_sessions as listing
from roles.agent.redis.targets import RedisTarget
from roles.agent.slots.reasons import Code
from roles.agent.steps.slot import Actions
from roles.engine.agent import AgentCall, call_of
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from roles.redis.access import slot_target
from session_cluster.rollout.plan.advice import unfit_for_memory
from session_cluster.rollout.plan.id_prefixes import owner_of
from session_cluster.rollout.plan.model import Method, Problem, SessionList, Slot, Step, problems_of
from session_cluster.rollout.progress import Progress
from session_cluster.rollout.slots import SlotController
from session_cluster.shared.cluster.redis_sessions import hosts_of_store, slot_with_redis_sessions
from session_cluster.shared.run.run import Run

MOST_ROUNDS = 10
ROLLBACK_NEEDS_REDIS = (
    "Redis is failing, and a rollback could lose the sessions that have already moved into memory"
)
KEEP_APPEARING = "new sessions keep appearing in Redis"

# In seconds.
LIST_TIMEOUT = 60


@dataclass(frozen=True)
class OutOfRedis:
    """Executes the rollout steps that move sessions out of Redis."""

    slots: SlotController
    list_sessions: Callable[[], SessionList]
    progress: Progress

    def move(self, step: Step) -> list[Problem]:
        """Move sessions from Redis into the memory of the active slots.

        Returns a problem for each server that fails or declines to move its share.
        """
        with self.progress.counting_imports(step.slots):
            return self._move_in_rounds(step)

    def restart(self, step: Step, slot: Slot, may_decline: bool) -> Problem | None:
        """Restart a slot's JVM with the `sticky` profile, and load its sessions from Redis.

        `may_decline` decides what happens if sessions would be lost. If true, the method returns a
        Problem. If false, the restart goes ahead despite the loss.
        """
        listed = self.list_sessions()
        if listed.failure and may_decline:
            return _declined_restart(slot, listed.failure, Code.REDIS_FAILURE)
        if listed.failure:
            self.progress.record.has_left_redis = True
        ids = id_lines(listed, slot, step.owners)
        problem = self.slots.act(Actions.start, slot, may_decline, ids)
        if problem and problem.retry_with is Method.BLUE_GREEN:
            # The new release can't load the sessions. Normally, the rollout would then retry with a
            # second JVM beside the old JVM (blue-green). However, this method is used only where
            # blue-green has been ruled out. So report the failure without requesting a retry.
            return _declined_restart(slot, "the release can't load them")
        return (
            _declined_restart(slot, problem.reason, problem.code)
            if problem and problem.is_refusal
            else problem
        )

    def _move_in_rounds(self, step: Step) -> list[Problem]:
        """Move sessions until Redis has no new session IDs.

        A visitor who logs in during a round gets a new session ID, which is missing from that
        round's list. So each round lists the IDs again.
        """
        problems, moving, known = list[Problem](), list(step.slots), set[str]()
        for number in range(MOST_ROUNDS):
            listed = self.list_sessions()
            if listed.failure:
                return problems + _refusals(moving, listed.failure, Code.REDIS_FAILURE)
            due = [slot for slot in moving if number == 0 or id_lines(listed, slot, step.owners)]
            problems += problems_of(partial(self._move_listed, listed, step), due)
            moving = [slot for slot in moving if all(slot.server != e.host for e in problems)]
            # Stop once a round finds no new IDs, instead of waiting for an empty list. A moved
            # session may still be listed, because Spring Session's indexed repository keeps the key
            # of a deleted session for a while.
            if not moving or (number > 0 and listed.ids <= known):
                return problems
            known |= listed.ids
        return problems + _refusals(moving, KEEP_APPEARING)

    def _move_listed(self, listed: SessionList, step: Step, slot: Slot) -> Problem | None:
        return self.slots.act(Actions.move_out, slot, id_lines=id_lines(listed, slot, step.owners))


def id_lines(listed: SessionList, slot: Slot, owners: Sequence[Slot]) -> str:
    """Return a server's share of the session IDs, for the kit's Java library inside the app.

    Each line has one ID, followed by " test" if the session belongs to a test visitor.
    """
    share = (each for each in sorted(listed.ids) if owner_of(each, owners) == slot.server)
    return "".join(f"{each} test\n" if each in listed.test_ids else f"{each}\n" for each in share)


def _declined_restart(slot: Slot, reason: str, code: Code = Code.OTHER) -> Problem:
    # A failed restart can trigger an automatic rollback, which could lose sessions while Redis is
    # failing. Setting `Problem.stays` to an explanation prevents that rollback.
    stays = ROLLBACK_NEEDS_REDIS if code is Code.REDIS_FAILURE else None
    return Problem(slot.server, unfit_for_memory(slot, reason), stays=stays)


def _refusals(slots: Sequence[Slot], reason: str, code: Code = Code.OTHER) -> list[Problem]:
    return [Problem(slot.server, reason, is_refusal=True, code=code) for slot in slots]


def list_sessions(run: Run) -> SessionList:
    """List the session IDs in Redis.

    The IDs are as secret as passwords, so a failure message never quotes the scripts' output.
    """
    calls = list(_calls(run))
    for result in Group().map(lambda each: run.ask(each[0], *each[1], LIST_TIMEOUT), calls):
        reply = reply_in(listing.SessionIds, result)
        if not isinstance(reply, NoReply) and reply.ids is not None:
            return SessionList(frozenset(reply.ids), frozenset(run.test_session_ids))
    hosts = " or ".join(member.name for member, _ in calls) or "any host"
    return SessionList(failure=f"Redis does not answer on {hosts}, or refuses the command SCAN")


def _calls(run: Run) -> Iterator[tuple[Member, AgentCall]]:
    """Yield each host that should try to list the sessions, with its query.

    One successful listing is enough. For example, every Redis host tries, but only the primary
    returns a list.

    The hosts query the Redis that the app servers currently use. The settings being deployed may
    name a different Redis, or none.
    """

    def query(target: RedisTarget, namespace: str) -> AgentCall:
        return call_of(listing.main, run.paths.redis_layout, target, listing.Namespace(namespace))

    for server in run.cluster.app:
        slot = slot_with_redis_sessions(run.facts(server))
        if not slot or not (store := slot.session_store):
            continue
        if hosts := hosts_of_store(run.cluster, run.facts, store):
            yield from ((host, query(RedisTarget(), store.namespace)) for host in hosts)
            return
        # The Redis is external, so an app server must list the sessions. Try every server, because
        # a server no longer has the Redis credentials once it has restarted as `sticky`.
        target = slot_target(store, f"{run.paths.configuration}/{slot.name}.env")
        yield server, query(target, store.namespace)
