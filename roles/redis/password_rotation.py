"""Changes the passwords of Redis and Sentinel without an interruption.

First, all hosts accept both the old and the new passwords. Next, the clients switch to the new
passwords. Finally, the hosts disable the old passwords. The progress is stored on the hosts, so the
next rotation or deploy completes an interrupted rotation.
"""

from collections.abc import Iterable
from enum import StrEnum

from pyinfra.api import FunctionCommand, Host, State

from roles.agent.limits import BUSY_TIMEOUT
from roles.agent.redis.configuring import SharedSecrets
from roles.agent.redis_steps import rotate_passwords
from roles.engine.agent import call_of
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, refuse, run_step, step
from roles.redis.run import RedisRun
from roles.redis.sentinel_steps import shared_secrets

# The timeout of a step in seconds, excluding the wait for the host's lock.
STEP_TIMEOUT = 60


class RotationStep(StrEnum):
    """The steps of a rotation, in the order in which they run.

    ACCEPT makes the new passwords valid in addition to the old passwords. USE switches the host's
    own connections and password files to the new passwords. FORGET disables the old passwords.
    """

    ACCEPT = "accept"
    USE = "use"
    FORGET = "forget"


def _is_under_way(redis: RedisRun) -> bool:
    """Return whether this command rotates the passwords, or an earlier rotation is unfinished."""
    hosts = filter(redis.group.deploys, redis.group.members)
    return redis.run.command.renews_passwords or any(
        redis.facts(each).rotates_passwords for each in hosts
    )


def rotation_messages(redis: RedisRun) -> list[str]:
    """Return the messages that announce a password rotation; nothing if there is no rotation."""
    if redis.run.command.rolls_back or not _is_under_way(redis):
        return []
    if redis.run.command.renews_passwords:
        return ["Redis refuses the old passwords once every app server has the new one."]
    interrupted = "An interrupted run has started to change Redis's passwords"
    if redis.group.without:
        return [
            f"{interrupted}: the old passwords stay valid until a deploy succeeds with no host "
            "skipped (`without` unset)."
        ]
    return [f"{interrupted}: this run sets the new ones everywhere, then disables the old ones."]


def _on_each_host(redis: RedisRun, step: RotationStep, members: Iterable[Member]) -> bool:
    """Run a step on one host after the other, until one fails."""
    paths = redis.paths
    for member in members:
        host = redis.run.host(member)
        try:
            secrets = (
                shared_secrets(redis, member) if step == RotationStep.ACCEPT else SharedSecrets()
            )
        except RefusedError as error:
            return refuse(host.state, host, str(error))
        order = rotate_passwords.RotationOrder(step, redis.run.command.renews_passwords)
        call = call_of(rotate_passwords.main, paths.redis_layout, paths.redis_app, order, secrets)
        if not run_step(host.state, host, redis.run, *call, BUSY_TIMEOUT + STEP_TIMEOUT):
            return False
    return True


def _renew(state: State, host: Host, redis: RedisRun) -> bool:
    # The primary goes first, because it generates the shared passwords. New hosts are skipped: they
    # receive the passwords later, when their Redis is configured.
    primary = redis.primary()
    found = [each for each in redis.group.members if redis.facts(each).redis_secrets]
    members = sorted(found, key=lambda member: member != primary)
    steps = (RotationStep.ACCEPT, RotationStep.USE)
    done = all(_on_each_host(redis, each, members) for each in steps)
    redis.forget_password()
    return done


def _disable_on_all_hosts(state: State, host: Host, redis: RedisRun) -> bool:
    return _on_each_host(redis, RotationStep.FORGET, redis.group.members)


@step("Add new Redis passwords")
def renew_passwords(redis: RedisRun, member: Member) -> Commands:
    """Make every Redis host accept new passwords, then make them the current passwords."""
    if redis.run.command.renews_passwords and not redis.facts(member).redis_secrets:
        raise RefusedError(f"{member.name} has no Redis passwords yet: deploy first.")
    if member == redis.group.members[0] and _is_under_way(redis):
        yield FunctionCommand(_renew, (redis,), {})


@step("Disable the old Redis passwords")
def disable_old_passwords(redis: RedisRun, member: Member) -> Commands:
    """Disable the old passwords on every Redis host, unless skipped hosts may still need them.

    The operator skips hosts with the setting `without`. A skipped host gets no new password.
    """
    if member == redis.group.members[0] and _is_under_way(redis) and not redis.group.without:
        yield FunctionCommand(_disable_on_all_hosts, (redis,), {})
