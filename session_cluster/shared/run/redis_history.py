"""Observes whether Redis answers and keeps its keys during a run."""

from collections.abc import Iterator, Sequence
from dataclasses import KW_ONLY, dataclass, field
from typing import Literal

from gevent.pool import Group

from roles.agent.queries import observe_redis
from roles.agent.queries.observe_redis import RedisReading
from roles.agent.redis.targets import RedisTarget
from roles.agent.slots.session_store import SessionStore
from roles.engine.agent import call_of
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from roles.redis.access import slot_target
from session_cluster.shared.cluster.redis_sessions import is_configured_redis, serves_store
from session_cluster.shared.run.hosts import ClusterHosts

READ_SECONDS = 10
# Reasons that complete "…, because".
EVICTED = "Redis has evicted keys"
EMPTIED = "Redis has lost its data"
STARTED_EMPTY = "Redis has restarted without its data"
RESTARTED = "Redis has restarted or failed over"
NO_STATISTICS = "Redis doesn't report its evictions to this run"
NOT_ASKED = "the run could not ask Redis"
UNSEEN_AT_FIRST = "Redis did not answer when the run began to use it"
MarkerAction = Literal["", "set", "del"]


def _relevance(state: RedisReading) -> tuple[bool, ...]:
    """Rank the states from a group's hosts: the primary's first, and no state last."""
    return state.answers, state.ping is not None, not state.is_replica, bool(state.ping)


def losses_between(
    earlier: RedisReading, later: RedisReading, is_restart_planned: bool
) -> Iterator[str]:
    """Yield the reasons why Redis may have lost its data between two states."""
    is_same_process = earlier.run_id == later.run_id
    if not (is_same_process or is_restart_planned):
        yield RESTARTED
    if is_restart_planned and earlier.has_marker and not later.has_marker:
        yield EMPTIED if is_same_process else STARTED_EMPTY
    elif is_same_process and later.flushes > earlier.flushes:
        yield EMPTIED


@dataclass
class ObservedRedis:
    """One Redis, or one replicated group."""

    store: SessionStore
    # The hosts on which the kit runs it. For an external Redis, the slots whose login works there.
    hosts: Sequence[Member]
    _: KW_ONLY
    logins: set[tuple[Member, str]] = field(default_factory=set)
    first: RedisReading | None = None
    latest: RedisReading = field(default_factory=RedisReading)
    last_answer: RedisReading | None = None
    is_restart_planned: bool = False
    losses: list[str] = field(default_factory=list)
    # The reasons for losses that the plan has announced.
    expected: set[str] = field(default_factory=set)
    # Each process's count of evictions from before the run, by its `run_id`.
    old_evictions: dict[str, int] = field(default_factory=dict)

    def holds(self, store: SessionStore | None) -> bool:
        if store is None:
            return False
        return self.store.has_same_sessions_as(store._replace(namespace=self.store.namespace))

    def note(self, *states: RedisReading) -> None:
        """Record one reading of all hosts of the group."""
        for each in states:
            # The kit reads all of its own hosts, so a process that appears later has just started.
            is_new = self.hosts and self.last_answer
            self.old_evictions.setdefault(each.run_id, 0 if is_new else each.evictions or 0)
        state = max(states, key=_relevance)
        self.first, self.latest = self.first or state, state
        if not state.answers:
            return
        if self.last_answer:
            self.losses += losses_between(self.last_answer, state, self.is_restart_planned)
        if (state.evictions or 0) > self.old_evictions[state.run_id]:
            self.losses.append(EVICTED)
        self.last_answer = state

    @property
    def accidents(self) -> list[str]:
        """The unplanned losses of sessions. An external Redis may evict only other keys."""
        unplanned = (each for each in self.losses if each not in self.expected)
        return [each for each in unplanned if self.hosts or each != EVICTED]

    @property
    def outage(self) -> str:
        """How Redis has failed at the last reading; "" if it hasn't, or couldn't be asked."""
        if self.latest.answers or self.latest.ping is None:
            return ""
        if self.latest.ping in ("", "PONG"):
            return "Redis does not answer"
        return f"Redis refuses commands ({self.latest.ping})"

    def doubts(self, is_in_use: bool) -> Iterator[str]:
        """Yield the reasons why the kit can't vouch for the sessions in this Redis."""
        yield from self.losses
        if not self.latest.answers and (is_in_use or not self.last_answer):
            yield self.outage or NOT_ASKED
        elif self.first and not self.first.answers:
            yield UNSEEN_AT_FIRST
        elif (state := self.last_answer) and (state.evictions is None or state.is_replica):
            yield NO_STATISTICS


class RedisHistory:
    """The states of each Redis that holds sessions during a run."""

    def __init__(self, hosts: ClusterHosts, run_id: str) -> None:
        self._hosts, self.observed = hosts, list[ObservedRedis]()
        self._marker = f"session-cluster:run:{run_id}"

    def follow(self, store: SessionStore, server: Member, slot: str) -> None:
        """Observe the Redis that a slot uses from now on."""
        if not (known := next((each for each in self.observed if each.holds(store)), None)):
            self.observed.append(known := ObservedRedis(store, self._hosts_of(store)))
        known.logins.add((server, slot))

    def follow_running_slots(self) -> None:
        for server, facts in list(self._hosts.first_facts.items()):
            for slot in facts.slots if server in self._hosts.cluster.app else ():
                if slot.session_store:
                    self.follow(slot.session_store, server, slot.name)
        self.read_new()

    def read_new(self) -> None:
        for each in self.observed:
            if each.first is None:
                self._read(each)

    def read(self) -> None:
        Group().map(self._read, self.observed)

    def expect_restart(self) -> None:
        """Accept a restart or failover of the kit's Redis, if a marker key survives it."""
        for each in (each for each in self.observed if each.hosts and not each.is_restart_planned):
            self._read(each, "set")
            each.is_restart_planned = each.latest.has_marker

    def expect_loss(self, reason: str) -> None:
        """Accept one kind of loss in the kit's Redis, because the plan has announced it."""
        for each in (each for each in self.observed if each.hosts):
            each.expected.add(reason)

    def read_after_restart(self) -> None:
        """Read all states, and accept no further restart."""
        for each in self.observed:
            self._read(each, "del" if each.is_restart_planned else "")
            each.is_restart_planned &= not each.latest.answers

    @property
    def losses(self) -> list[str]:
        return list(dict.fromkeys(loss for each in self.observed for loss in each.losses))

    def _hosts_of(self, store: SessionStore) -> list[Member]:
        cluster, known = self._hosts.cluster, self._hosts.first_facts.items()
        found = [member for member, facts in known if serves_store(member, facts, store)]
        is_own = not cluster.settings.redis_address and is_configured_redis(cluster, store)
        return list(dict.fromkeys([*found, *(cluster.redis if is_own else ())]))

    def _read(self, redis: ObservedRedis, marker_action: MarkerAction = "") -> None:
        paths = self._hosts.settings.paths
        marker = observe_redis.Marker(self._marker, marker_action)

        def reading_of(place: tuple[Member, RedisTarget]) -> RedisReading:
            host, target = place
            self._hosts.restore_connection(host)
            call = call_of(observe_redis.main, paths.redis_layout, target, marker)
            reply = reply_in(RedisReading, self._hosts.ask(host, *call, READ_SECONDS))
            return RedisReading() if isinstance(reply, NoReply) else reply

        own = [(host, RedisTarget()) for host in redis.hosts]
        external = (
            (server, slot_target(redis.store, f"{paths.configuration}/{slot}.env"))
            for server, slot in redis.logins
        )
        redis.note(*Group().map(reading_of, own or list(external)))
