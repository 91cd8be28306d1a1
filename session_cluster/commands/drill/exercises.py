"""The failures that the `drill` command causes on purpose, to test that the site survives them.

The hosts recover from each failure automatically, even if the command is interrupted.
"""

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.steps.changes import command, required
from roles.redis.sentinel_files import failover_timeout_ms
from session_cluster.commands.drill.restoring import practise_restore
from session_cluster.commands.status.health import lasting_problems
from session_cluster.shared.run.run import Run
from session_cluster.shared.visits.visitor import Visitor

# How long keepalived stays stopped: long enough for another load balancer to take the virtual IP.
STOPPED_SECONDS = 3
# Extra time to wait for a Redis failover, in case a Sentinel is in TILT mode. A Sentinel enters
# that mode after its process has stalled, and then starts no failover for 30 seconds.
TILT_SECONDS = 30
# How long to wait for a new Redis primary, as a multiple of Sentinel's failover-timeout. After a
# tied election, the Sentinels wait for twice that timeout before they vote again. A factor of 5
# therefore covers two ties and a third election.
ELECTION_TIMEOUTS = 5
KILL_PRIMARY_SCRIPT = Script(
    "session_cluster/commands/drill/scripts/kill_primary.sh", inputs="election_seconds"
)


@dataclass(frozen=True)
class Exercise:
    """One failure of a drill.

    `act` causes the failure and returns a description of the outcome. `skipped` is the reason why
    the exercise can't run on this site, or "". With `pauses_first_visitor`, only `act` sends
    requests for that visitor.
    """

    name: str
    act: Callable[[Run, Sequence[Visitor]], str]
    skipped: str = ""
    pauses_first_visitor: bool = False


def exercises(run: Run) -> list[Exercise]:
    cluster, settings = run.cluster, run.settings
    has_spare_redis = (
        cluster.redis_group.replicates and len(cluster.redis) > cluster.redis_group.majority
    )
    has_spare_lb = settings.virtual_ip and len(cluster.lb) > 1
    has_sessions = settings.session_profile.in_redis and cluster.redis
    return [
        Exercise("Kill an app server", _kill_server),
        Exercise(
            "Fail Redis over", _kill_primary, "" if has_spare_redis else "no spare Redis host"
        ),
        Exercise(
            "Move the virtual address",
            _move_virtual_ip,
            "" if has_spare_lb else "no shared virtual_ip",
        ),
        Exercise(
            "Restore a test session",
            practise_restore,
            "" if has_sessions else "this site's backups contain no sessions",
            pauses_first_visitor=True,
        ),
    ]


def _wait_for_recovery(run: Run) -> None:
    if found := lasting_problems(run, run.members):
        limit = f"{run.settings.readiness_timeout} s (readiness_timeout)"
        raise RefusedError(f"The site has not recovered within {limit}: {'; '.join(found)}.")


def _kill_server(run: Run, visitors: Sequence[Visitor]) -> str:
    """Kill the active JVM of one app server, and wait for the site to recover.

    Chooses the server with the most test visitors, according to their affinity cookies. If no
    visitor has an affinity cookie, chooses the first server.
    """
    cluster, cookies = run.cluster, [value for each in visitors for value in each.cookies.values()]
    slots = {each: run.facts(each).slot("active") for each in cluster.app}
    server = max(cluster.app, key=lambda each: cookies.count(slots[each].id))
    command(run, server, f"kill -KILL {slots[server].process or ''}")
    _wait_for_recovery(run)
    return f"{server.name} was killed, and has restarted"


def _kill_primary(run: Run, visitors: Sequence[Visitor]) -> str:
    old = run.redis.primary()
    timeout_ms = failover_timeout_ms(run.cluster.redis_group)
    seconds = TILT_SECONDS + ELECTION_TIMEOUTS * timeout_ms // 1000
    required(run, old, KILL_PRIMARY_SCRIPT, {"election_seconds": str(seconds)})
    _wait_for_recovery(run)
    if (new := run.redis.primary()) == old:
        raise RefusedError(
            f"No replica took over from {old.name} within {seconds} s: see Sentinel's log there."
        )
    return f"{old.name} was killed, and {new.name} is the primary"


def _holder(run: Run) -> str:
    found = [lb.name for lb in run.cluster.lb if run.facts(lb).has_address(run.settings.virtual_ip)]
    if len(found) != 1:
        raise RefusedError(f"Expected one load balancer with virtual_ip, found {len(found)}.")
    return found[0]


def _move_virtual_ip(run: Run, visitors: Sequence[Visitor]) -> str:
    old = _holder(run)
    pause = f"systemctl stop keepalived; sleep {STOPPED_SECONDS}; systemctl start keepalived"
    command(run, run.cluster.member(old), pause)
    _wait_for_recovery(run)
    if (new := _holder(run)) == old:
        raise RefusedError(f"No load balancer took over from {old}: see keepalived's log.")
    return f"the address has moved from {old} to {new}"
