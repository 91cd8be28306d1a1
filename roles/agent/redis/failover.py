"""What a Redis host does when its Sentinel reports a failover, or loses sight of other hosts."""

from collections.abc import Sequence
from contextlib import suppress

from roles.agent.redis.client import Command, RedisError, RejectedError, SilentError, as_mapping
from roles.agent.redis.host import Peers, RedisHost, value_in
from roles.agent.redis.users import ADMIN

ANSWER_SECONDS = 1


def demotion(*changes: Command) -> list[Command]:
    """Return a transaction that changes a former primary's role, and disconnects its clients."""
    disconnecting = [("CLIENT", "KILL", "TYPE", kind) for kind in ("normal", "pubsub")]
    return [("MULTI",), *changes, *disconnecting, ("CLIENT", "UNPAUSE"), ("EXEC",)]


def demote(host: RedisHost, former_address: str, new_address: str) -> None:
    """Make this host's Redis a replica if it is the former primary, or kill it if it hangs.

    Sentinel would reconfigure it only ten or more seconds later, and the writes of that time would
    be lost. A hung Redis would never close its clients' connections. systemd starts it again.
    """
    settings = host.layout.redis_settings
    if value_in(host.files.text(settings), "replica-announce-ip") != former_address:
        return
    peers = Peers(host, ANSWER_SECONDS)
    # The event may have waited for a stopped service, and this host may be the primary again.
    if peers.sentinel().primary_of(peers.group) == former_address:
        return
    # A planned failover holds this lock, and demotes the primary itself (hand_over.py).
    with host.files.lock(settings) as try_to_lock, suppress(RedisError):
        if not try_to_lock():
            return
        try:
            (reply,) = peers.redis().ask_all([("PING",)])
            # With a full disk, a replica would fail to store the new primary's snapshot, and ask
            # for another every second. Leaving it to Sentinel lets the healthy replicas sync first.
            has_full_disk = isinstance(reply, RejectedError) and reply.code == "MISCONF"
            following = [("SLAVEOF", new_address, peers.conf.redis_port), ("CONFIG", "REWRITE")]
            peers.redis().ask_all(demotion(*([] if has_full_disk else following)))
        except SilentError:
            host.machine.systemd.kill(host.layout.redis_server)


def is_isolated(has_quorum: bool, redis_flags: Sequence[str]) -> bool:
    """Return whether a Sentinel could miss a failover. `redis_flags` are those of each Redis.

    A missing quorum isn't enough, because the other Sentinels may simply have stopped.
    """
    down = sum("down" in flags for flags in redis_flags)
    return not has_quorum and 2 * down >= len(redis_flags)


def admit_apps_unless_isolated(host: RedisHost) -> None:
    """Keep the apps from using this host while a network partition isolates it.

    Its Sentinel would send them to a Redis that rejects writes. They ask the next Sentinel instead.
    """
    peers = Peers(host, ANSWER_SECONDS)
    sentinel, group = peers.sentinel(), peers.group
    with suppress(RedisError):
        quorum, primary = sentinel.ask_all(
            [("SENTINEL", "CKQUORUM", group), ("SENTINEL", "MASTER", group)]
        )
        if isinstance(primary, RejectedError):
            return
        flags = [
            each["flags"] for each in (as_mapping(primary), *sentinel.members("replicas", group))
        ]
        apps = [
            name for name in sentinel.ask("ACL", "USERS") if name not in (ADMIN, peers.conf.user)
        ]
        if is_isolated(not str(quorum).startswith("NOQUORUM"), flags):
            sentinel.ask_all(("ACL", "SETUSER", name, "off") for name in apps)
            sentinel.ask_all(("CLIENT", "KILL", "USER", name) for name in apps)
            peers.redis().ask("CLIENT", "KILL", "TYPE", "normal")
        else:
            sentinel.ask_all(("ACL", "SETUSER", name, "on") for name in apps)
