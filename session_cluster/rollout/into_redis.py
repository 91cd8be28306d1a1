"""Moves sessions into Redis, but only while Redis keeps what it is given.

The library refuses each session while Redis is full. This module adds what only the run knows.
"""

from collections.abc import Iterable, Sequence
from functools import partial

from roles.agent.slots.reasons import Code
from roles.agent.slots.session_store import SessionStore
from roles.agent.steps.slot import Actions
from session_cluster.rollout.plan.model import Problem, Slot, Step, problems_of
from session_cluster.rollout.slots import SlotController
from session_cluster.shared.cluster.redis_sessions import configured_store
from session_cluster.shared.run.redis_history import EVICTED, RedisHistory
from session_cluster.shared.run.run import Run


class IntoRedis:
    """Observes the Redis of each new slot, and executes the step "move"."""

    def __init__(self, run: Run, slots: SlotController, history: RedisHistory) -> None:
        self._run, self._slots = run, slots
        self._history, self._record = history, run.record

    def observe_running_slots(self) -> None:
        self._history.follow_running_slots()

    def observe(self, started: Iterable[Slot]) -> None:
        for slot in started:
            if slot.profile.in_redis and slot.state == "active":
                server = self._run.cluster.member(slot.server)
                self._history.follow(self._store_of(slot), server, slot.name)
        self._history.read_new()

    def _store_of(self, slot: Slot) -> SessionStore:
        """A stored revision keeps an external Redis, but gets the kit's current Redis hosts."""
        cluster = self._run.cluster
        facts = self._run.facts(cluster.member(slot.server))
        stored = facts.session_store_of.get(slot.revision)
        is_current = cluster.redis and slot.revision in facts.with_own_redis
        return configured_store(cluster) if is_current or not stored else stored

    def danger(self) -> str:
        """Return why Redis is no safe place for sessions, or ""."""
        self._history.read()
        reasons = self._history.losses
        if self._record.returning.has_lost_in_redis:
            reasons.append("Redis has lost a test session")
        if not reasons:
            return ""
        remedy = "Raise redis_memory_percent" if EVICTED in reasons else "Check Redis"
        return f"{' and '.join(reasons)} during this run. {remedy}, and deploy again"

    def refusals(self, slots: Sequence[Slot]) -> list[Problem]:
        """Return a refusal for each slot if its sessions must not move into Redis now."""
        if not (slots and (danger := self.danger())):
            return []
        return [
            Problem(slot.server, danger, is_refusal=True, code=Code.REDIS_FAILURE) for slot in slots
        ]

    def move(self, step: Step, may_stop: bool) -> list[Problem]:
        """`may_stop` is false if the sessions would end unless they move."""
        if problems := self.refusals(step.slots) if may_stop else []:
            # An earlier order may still be in force, which the JVMs would retry by themselves.
            pause = partial(self._slots.act, Actions.pause_move)
            problems = problems_of(pause, step.slots) or problems
        else:
            problems = problems_of(partial(self._slots.act, Actions.move), step.slots)
        for each in problems:
            if each.code is Code.REDIS_FAILURE:
                self._record.stopped_move = each.reason
        return problems
