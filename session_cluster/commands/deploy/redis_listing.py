"""Lists the IDs of the sessions in the Redis that the slots use, for a move out of Redis."""

from collections.abc import Iterator

from gevent.pool import Group

from roles.engine.member import Member
from roles.redis.access import external_login
from session_cluster.rollout.model import SessionList
from session_cluster.shared.cluster.redis_sessions import hosts_of_store, slot_with_redis_sessions
from session_cluster.shared.run.run import Run

# In seconds.
LIST_TIMEOUT = 60
# The script's last line, if it has seen all keys of the primary.
COMPLETE = "complete"


def list_sessions(run: Run) -> SessionList:
    """The IDs are as secret as passwords, so a failure quotes nothing of the scripts' output."""
    calls = list(_calls(run))
    for result in Group().map(lambda call: run.ask(*call, timeout=LIST_TIMEOUT), calls):
        if result.succeeded and result.lines[-1:] == [COMPLETE]:
            # The indexed repository has further keys, which aren't sessions.
            ids = {each for each in result.lines[:-1] if ":" not in each} - {"expirations", ""}
            return SessionList(frozenset(ids), frozenset(run.test_session_ids))
    hosts = " or ".join(member.name for member, _, _ in calls) or "any host"
    return SessionList(failure=f"Redis does not answer on {hosts}, or refuses the command SCAN")


def _calls(run: Run) -> Iterator[tuple[Member, str, dict[str, str]]]:
    """Go by the hosts' facts: in `sticky`, the settings may name another Redis, or none."""
    for server in run.cluster.app:
        slot = slot_with_redis_sessions(run.facts(server))
        if not slot or not (store := slot.session_store):
            continue
        prefix = {"key_prefix": f"{store.namespace}:sessions:"}
        if hosts := hosts_of_store(run.cluster, run.facts, store):
            for host in hosts:
                yield host, "redis_list_here", prefix | {"port": str(run.facts(host).redis_listens)}
            return
        # Each server is asked, because one that has restarted in `sticky` has no login any more.
        login = external_login(store, f"{run.paths.configuration}/{slot.name}.env")
        yield server, "redis_list_external", prefix | login
