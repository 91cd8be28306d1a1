"""Deploy steps for a site with several Redis hosts.

The steps read the primary's secrets for the replicas, and remove Sentinel when only one Redis host
is left. On the app servers, they install a service that makes the app reconnect after a failover.
"""

from roles.agent.redis.configuring import SharedSecrets
from roles.engine.declared_script import Script
from roles.engine.errors import RefusedError
from roles.engine.known_secrets import remember
from roles.engine.member import Member
from roles.engine.steps.changes import Commands, script_step, step
from roles.redis.run import RedisRun
from roles.redis.sentinel_files import follower_sum, render_follower

FOLLOW_REDIS_SCRIPT = Script(
    "roles/redis/scripts/follow_redis.sh", inputs="follower_program_text follower_unit_text"
)
SENTINEL_LEAVE_SCRIPT = Script("roles/redis/scripts/sentinel_leave.sh", inputs="port")
REDIS_SECRETS_SCRIPT = Script("roles/redis/scripts/redis_secrets.sh")


@step("Follow the Redis primary")
def follow_redis(redis: RedisRun, member: Member) -> Commands:
    """Install the service that closes the app's connections to a demoted Redis primary.

    If the site has no Redis replicas, remove the service instead.
    """
    wanted = follower_sum(redis.group)
    if redis.facts(member).follower == wanted:
        return
    program, unit = render_follower(redis.group) if wanted else ("", "")
    variables = {"follower_program_text": program, "follower_unit_text": unit}
    yield script_step(redis.run, FOLLOW_REDIS_SCRIPT, variables)


@step("Stop the unused Sentinel")
def remove_unused_sentinel(redis: RedisRun, member: Member) -> Commands:
    """Stop Sentinel if only one Redis host is left.

    This step runs after the rollout, when the app servers connect to that Redis directly.
    """
    if redis.group.replicates or redis.facts(member).sentinel_primary is None:
        return
    variables = {"port": str(redis.group.settings.redis_port)}
    yield script_step(redis.run, SENTINEL_LEAVE_SCRIPT, variables)


def shared_secrets(redis: RedisRun, member: Member) -> SharedSecrets:
    """Return the primary's passwords and ACL users, to be installed on the replica `member`.

    If `member` is the primary, the values are empty, which makes the host keep or generate its own
    passwords. Raises RefusedError if the secrets can't be read.
    """
    primary = redis.primary()
    if member == primary or not redis.group.replicates:
        return SharedSecrets()
    result = redis.run.ask(primary, REDIS_SECRETS_SCRIPT, timeout=30)
    found = dict(line.split(" ", 1) for line in result.lines if "_password " in line)
    remember(found.values())
    if not result.succeeded or len(found) < 2:
        raise RefusedError(
            f"{primary.name}: can't read the passwords that the Redis hosts share from "
            f"{redis.paths.redis_password_file} and {redis.paths.sentinel_password_file}."
        )
    users = (line for line in result.lines if "_password " not in line)
    return SharedSecrets(**found, others_users="\n".join(users))
