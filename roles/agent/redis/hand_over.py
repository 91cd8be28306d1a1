"""The planned failover, which makes another host the primary without losing a write.

After a plain SENTINEL FAILOVER, the old primary would accept writes until it is demoted, and those
would be lost. So the writes are paused until the replicas have all of them and one has taken over.
"""

import re
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress

from roles.agent.machine.errors import FailedError
from roles.agent.redis.client import ANSWER_SECONDS, RedisError
from roles.agent.redis.failover import demotion
from roles.agent.redis.host import LOOPBACK, Peers, RedisHost

STEP_SECONDS, CATCH_UP_SECONDS, POLL_SECONDS = 15, 2, 0.03
# The pause must outlast the failover, or the old primary would acknowledge writes that are lost.
PAUSE_MS = 20_000
REQUIRED_REPLICAS = "min-replicas-to-write"
# SENTINEL FAILOVER takes no address, and prefers the replica with the lowest priority.
CHOSEN_PRIORITY = "1"


def can_promote(replica: Mapping[str, str], chosen: str, has_primary: bool) -> bool:
    """Judge a replica as Sentinel lists it. Sentinel sees a new priority up to ten seconds late."""
    is_fit = replica["flags"] == "slave" and (
        replica["master-link-status"] == "ok" or not has_primary
    )
    is_chosen = (replica["ip"], replica["slave-priority"]) == (chosen, CHOSEN_PRIORITY)
    return is_fit and (is_chosen or not chosen)


def online_replicas(info: Mapping[str, str]) -> list[str]:
    """Return the addresses of the replicas in a primary's INFO."""
    listed = (value for name, value in info.items() if re.fullmatch(r"slave\d+", name))
    return [found[1] for each in listed if (found := re.match("ip=([^,]*),.*state=online", each))]


def hand_over(host: RedisHost, chosen: str = "") -> None:
    """Fail over to the replica at `chosen`, which must have CHOSEN_PRIORITY; raises FailedError.

    Without `chosen`, act only if this host is the primary, and let Sentinel choose.
    """
    peers = Peers(host, ANSWER_SECONDS)
    if not peers.conf.redis_port:
        return
    # The lock keeps `demote` in failover.py from acting before all Sentinels know the new primary.
    with host.files.lock(host.layout.redis_settings) as try_to_lock:
        host.machine.clock.wait_for(try_to_lock, STEP_SECONDS)
        if chosen or _role(peers, LOOPBACK) == "master":
            _HandOver(host, peers).carry_out(chosen)


def _role(peers: Peers, address: str) -> str:
    """Return "master" or "slave", or "" if that Redis doesn't answer."""
    return str((peers.redis(address).attempt("ROLE") or [""])[0])


class _HandOver:
    def __init__(self, host: RedisHost, peers: Peers) -> None:
        self._clock, self._peers, self._group = host.machine.clock, peers, peers.group
        sentinels = map(peers.sentinel, (LOOPBACK, *peers.conf.other_sentinels))
        answers = {each: primary for each in sentinels if (primary := each.primary_of(self._group))}
        if not answers:
            raise FailedError("no Sentinel answers, so no other Redis host can become the primary")
        self._sentinels = list(answers)
        self._sentinel, self._old_address = next(iter(answers.items()))
        self._old = peers.redis(self._old_address)
        self._replicas: Sequence[str] = []

    def carry_out(self, chosen: str) -> None:
        if self._old_address == chosen:
            return
        has_primary = self._old.attempt("PING") == "PONG"
        required = self._old.config(REQUIRED_REPLICAS) if has_primary else {}
        try:
            self._await_candidate(chosen, has_primary)
            if has_primary:
                self._pause_writes()
            promoted = self._fail_over()
            self._switch_to(promoted)
        finally:
            for name, value in required.items():
                self._old.attempt("CONFIG", "SET", name, value)
            self._old.attempt("CLIENT", "UNPAUSE")
        # Sentinel saves the new roles too, but not on a host whose own Sentinel is down.
        for address in {*self._replicas, self._old_address} - {promoted}:
            self._peers.redis(address).attempt("CONFIG", "REWRITE")
        # Give the app time to look up the new primary, because this host's Sentinel may stop next.
        self._clock.sleep(1)

    def _await(self, condition: Callable[[], object], seconds: int = STEP_SECONDS) -> bool:
        return self._clock.wait_for(condition, seconds, POLL_SECONDS)

    def _await_candidate(self, chosen: str, has_primary: bool) -> None:
        def has_candidate() -> bool:
            listed = self._sentinel.members("replicas", self._group)
            self._replicas = [each["ip"] for each in listed]
            self._roles_of_replicas()
            return any(can_promote(each, chosen, has_primary) for each in listed)

        if not self._await(has_candidate):
            raise FailedError(f"no replica can take over from {self._old_address}")

    def _roles_of_replicas(self) -> dict[str, str]:
        roles = {}
        for address in self._replicas:
            roles[address] = _role(self._peers, address)
            if roles[address] == "master":
                break
        # When all hosts shut down at once, waiting for a replica would only prolong the outage.
        if roles and not any(roles.values()):
            raise FailedError(f"no other Redis is left to take over from {self._old_address}")
        return roles

    def _pause_writes(self) -> None:
        def have_all_writes() -> bool:
            info = self._old.info("replication")
            self._replicas = online_replicas(info)
            # The offsets that the primary reports for its replicas are up to a second old.
            infos = (self._peers.redis(each).info("replication") for each in self._replicas)
            offsets = [int(each.get("slave_repl_offset", 0)) for each in infos]
            return bool(offsets) and min(offsets) >= int(info["master_repl_offset"])

        self._old.attempt("CLIENT", "PAUSE", PAUSE_MS, "WRITE")
        if not self._await(have_all_writes, CATCH_UP_SECONDS):
            raise FailedError(f"the replicas can't keep up with {self._old_address}")
        # The old primary is about to lose its replicas. The app's writes must wait, and not fail.
        self._old.attempt("CONFIG", "SET", REQUIRED_REPLICAS, 0)

    def _fail_over(self) -> str:
        """Return the address of the new primary."""
        promoted = list[str]()

        def is_promoted() -> bool:
            roles = self._roles_of_replicas()
            promoted.extend(address for address, role in roles.items() if role == "master")
            return bool(promoted)

        try:
            self._sentinel.ask("SENTINEL", "FAILOVER", self._group)
        except RedisError as error:
            raise FailedError(f"Sentinel did not start a failover ({error})") from None
        if not self._await(is_promoted):
            raise FailedError(f"no replica became the primary within {STEP_SECONDS} s")
        return promoted[0]

    def _switch_to(self, promoted: str) -> None:
        def is_known() -> bool:
            own, *others = (each.primary_of(self._group) for each in self._sentinels)
            # No app can ask a Sentinel that has stopped meanwhile.
            return own == promoted and set(others) <= {promoted, ""}

        follow = ("SLAVEOF", promoted, self._peers.conf.redis_port)
        # Sentinel would redirect the other replicas a second later. If they got even a PING from
        # the old primary in that second, they would need a full resync.
        for address in (each for each in self._replicas if each != promoted):
            self._peers.redis(address).attempt(*follow)
        # A disconnected app may ask any Sentinel, and an outdated one would send it back.
        is_known_everywhere = self._await(is_known)
        with suppress(RedisError):
            self._old.ask_all(demotion(follow))
        if not is_known_everywhere:
            raise FailedError(
                f"not all Sentinels knew the primary {promoted} within {STEP_SECONDS} s"
            )
