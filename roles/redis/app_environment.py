"""Computes the Redis settings for the app's environment: address, credentials and timeouts."""

from roles.agent.slots.environment import CONFIGURE_ACTIONS, FALLBACK, REDIS_DATA
from roles.redis.access import redis_places
from roles.redis.group import RedisGroup
from roles.redis.sentinel_files import failover_timeout_ms
from roles.site import RedisConnection

# Default timeouts in milliseconds: for a response, for connecting to a single Redis host, and for
# connecting to one of several Redis hosts. group_data/app.py explains the values.
TIMEOUT = 2500
CONNECT_TIMEOUT, CONNECT_TIMEOUT_OF_SEVERAL = 1300, 600
# The default connect timeout with TLS. It is longer because a JVM must load everything that TLS
# needs during its first connection.
CONNECT_TIMEOUT_OF_TLS = 2500


def redis_connection(group: RedisGroup, password: str, ca: str = "") -> RedisConnection:
    """Return the address, credentials and TLS settings with which the app connects to Redis.

    `ca` is the CA certificate of the kit's own Redis; "" without TLS, or if no CA exists yet.
    """
    settings = group.settings
    is_external = bool(settings.redis_address)
    return RedisConnection(
        host=settings.redis_address or group.every[0].address,
        port=settings.redis_app_port,
        username=(settings.redis_user or None) if is_external else settings.app_name,
        password=(password or None) if is_external else password,
        sentinels=redis_places(group) if group.replicates else (),
        sentinel_master=settings.paths.redis_group,
        uses_tls=settings.redis_tls or bool(ca),
        ca=ca,
    )


def redis_defaults(group: RedisGroup) -> dict[str, str]:
    """Return the defaults of the app's environment variables for Redis, such as the timeouts."""
    settings = group.settings
    return {
        # At startup, Spring Session sends CONFIG SET to enable keyspace notifications. Turn that
        # off (configure-action=none) if the kit manages Redis, because the kit has already enabled
        # the notifications. An external Redis may still need the CONFIG SET.
        **({} if settings.redis_address else dict.fromkeys(CONFIGURE_ACTIONS, "none")),
        **_timeouts(group),
        # Later runs read this from the stored revision, because they no longer have its JAR.
        **({REDIS_DATA: settings.own_data.text()} if settings.own_data else {}),
    }


def _timeouts(group: RedisGroup) -> dict[str, str]:
    """With Lettuce's default timeout, a request would wait a minute for an unresponsive Redis."""
    settings = group.settings
    response, connection = TIMEOUT, CONNECT_TIMEOUT
    if group.replicates:
        response, connection = failover_timeout_ms(group), CONNECT_TIMEOUT_OF_SEVERAL
    if settings.redis_tls:
        connection = CONNECT_TIMEOUT_OF_TLS
    variables = {}
    for name, setting, default in (
        ("SPRING_DATA_REDIS_TIMEOUT", settings.redis_timeout_ms, response),
        ("SPRING_DATA_REDIS_CONNECTTIMEOUT", settings.redis_connect_timeout_ms, connection),
    ):
        # With several Redis hosts, the timeouts must cover Sentinel's failover.
        overrides_app = setting or group.replicates
        variables[name if overrides_app else FALLBACK + name] = f"{setting or default}ms"
    return variables
