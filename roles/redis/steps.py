"""Sets up the Redis hosts."""

from functools import cache
from io import StringIO

from gevent import Greenlet, spawn
from pyinfra.api.command import FunctionCommand
from pyinfra.api.host import Host
from pyinfra.api.operation import operation
from pyinfra.api.state import State, StateStage
from pyinfra.context import host
from pyinfra.operations import files

from roles.engine.changes import Commands, change, refuse, run_step, show, step, under_lock
from roles.engine.member import Member
from roles.engine.scripts import BUSY_TIMEOUT, ScriptResult
from roles.errors import RefusedError
from roles.redis.cache_eviction import keep_room
from roles.redis.password_rotation import forget_passwords, renew_passwords
from roles.redis.preflight import replaced_at_once
from roles.redis.restart import read_restart, restart_sentences, several_restart
from roles.redis.sentinel.order import announced_mixture
from roles.redis.sentinel.secrets import shared_secrets
from roles.redis.sentinel.steps import leave_sentinel
from roles.redis.tls import steps as redis_tls
from roles.redis.variables import RedisAction, redis_variables, sets_up_redis
from roles.run.run import Run

# Redis forks to rewrite its file; without this, the fork fails if half the memory is in use.
OVERCOMMITS = 1
# In seconds, in addition to the wait for other runs: for a full copy of the primary and a failover.
TURN_TIMEOUT = 300


def _check(run: Run, member: Member, turns_before: int = 0) -> ScriptResult:
    """Check what a host's Redis needs, once per stage and turn.

    The first call checks all hosts at the same time.
    """
    for each in run.cluster.redis:
        _start_check(run, each, run.stage, 0)
    result: ScriptResult = _start_check(run, member, run.stage, turns_before).get()
    return result


@cache
def _start_check(
    run: Run, member: Member, stage: StateStage, turns_before: int
) -> "Greenlet[..., ScriptResult]":
    variables = redis_variables(run, member, RedisAction.CHECK)
    return spawn(run.ask, member, "redis", variables, timeout=30)


def _is_due(run: Run, member: Member, turns_before: int) -> bool:
    if not _check(run, member, turns_before).succeeded:
        return True
    if turns_before or not run.cluster.replicates:
        return False
    primary = run.readings.survey(run.readings.redis_primary())
    return run.readings.survey(member).redis_secrets != primary.redis_secrets


def announced_restart(run: Run) -> list[str]:
    """Return sentences about the restarts of Redis in this run; nothing if there are none."""
    if run.work != "deploy":
        return []
    restarts = {
        member.name: restart
        for member in run.cluster.redis
        if run.cluster.deploys_redis(member)
        if (restart := read_restart(_check(run, member).lines))
    }
    if restarts and run.cluster.replicates and _has_replica(run):
        return [several_restart(restarts)]
    return [
        sentence
        for name, restart in restarts.items()
        for sentence in restart_sentences(name, restart)
    ]


def announced_versions(run: Run) -> list[str]:
    """Report different versions on several Redis hosts, or that all hosts are replaced."""
    cluster = run.cluster
    surveys = {each: run.readings.survey(each) for each in cluster.members}
    several = {each.name: surveys[each] for each in cluster.redis if cluster.replicates}
    return [*announced_mixture(several), *replaced_at_once(cluster, surveys)]


def _has_replica(run: Run) -> bool:
    found = [run.readings.survey(member).redis_replication for member in run.cluster.redis]
    return any(each and not each.leads for each in found)


def _take_turn(state: State, host: Host, run: Run, member: Member) -> bool:
    try:
        secrets = shared_secrets(run, member)
    except RefusedError as error:
        return refuse(state, host, str(error))
    variables = redis_variables(run, member, RedisAction.APPLY) | secrets
    return show(host, change(run, host, "redis", variables, BUSY_TIMEOUT + TURN_TIMEOUT))


@operation()
def configure(run: Run, member: Member, turn: int) -> Commands:
    """Configure the Redis host of this turn and its users, and wait until it responds to them."""
    turns = run.readings.redis_turns()
    if turn >= len(turns) or turns[turn] != member.name:
        return
    if _is_due(run, member, turns[:turn].count(member.name)):
        yield FunctionCommand(_take_turn, (run, member), {})


def apply(run: Run, member: Member) -> None:
    """Set up Redis on the hosts of the group redis, one after the other."""
    renew_passwords(run, member)
    under_lock(
        name="Allow Redis to fork when memory is low",
        run=run,
        is_due=lambda: run.readings.survey(member).overcommits != OVERCOMMITS,
        prepare=files.put,
        src=StringIO(f"vm.overcommit_memory = {OVERCOMMITS}\n"),
        dest=run.paths.sysctl_of_redis,
        mode="644",
    )
    # A new replica needs TLS to reach the primary; a single Redis is switched while it runs.
    if run.cluster.replicates:
        redis_tls.apply(run, member)
    hosts = len(run.cluster.redis)
    # The primary of several hosts may have a second turn.
    turns = hosts + 1 if hosts > 1 else 1
    for turn in host.loop(range(turns)):
        which = f", host {turn + 1} of at most {turns}" if hosts > 1 else ""
        configure(
            name=f"Configure Redis and wait until it answers{which}",
            run=run,
            member=member,
            turn=turn,
        )
    if not run.cluster.replicates:
        redis_tls.apply(run, member)
    keep_room(run, member)


def _remove_rights(state: State, host: Host, run: Run, member: Member) -> bool:
    variables = redis_variables(run, member, RedisAction.APPLY, is_last=True)
    # The host already has its passwords and the other apps' users, so this needs no secrets.
    return run_step(state, host, run, "redis", variables, BUSY_TIMEOUT + TURN_TIMEOUT)


@step("Remove unused rights of the app's Redis user")
def remove_rights(run: Run, member: Member) -> Commands:
    if sets_up_redis(run) and not sets_up_redis(run, is_last=True):
        yield FunctionCommand(_remove_rights, (run, member), {})


def leave(run: Run, member: Member) -> None:
    """Remove what the Redis hosts no longer need after the rolling restart."""
    remove_rights(run, member)
    forget_passwords(run, member)
    leave_sentinel(run, member)
    redis_tls.leave(run, member)
