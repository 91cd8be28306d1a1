"""What the app must know about Redis: address, login and time-outs."""

from roles.agent.slots.environment import CONFIGURE_ACTIONS
from roles.redis.access import redis_places
from roles.redis.group import RedisGroup
from roles.redis.sentinel_files import failover_timeout_ms
from roles.site import RedisConnection

# In milliseconds: for a response, for a connection to a single Redis host, and to one of several;
# group_data/app.py explains them.
TIMEOUT = 2500
CONNECT_TIMEOUT, CONNECT_TIMEOUT_OF_SEVERAL = 1300, 600
# For its first connection, a JVM that has just started loads everything that TLS needs.
CONNECT_TIMEOUT_OF_TLS = 2500


def redis_connection(group: RedisGroup, password: str, ca: str = "") -> RedisConnection:
    """`ca` is the CA of the kit's own Redis if that uses TLS; "" if it has none yet."""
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
    """Return the app's time-outs for Redis, and keep it from configuring the kit's Redis."""
    settings = group.settings
    response, connection = TIMEOUT, CONNECT_TIMEOUT
    if group.replicates:
        response, connection = failover_timeout_ms(group), CONNECT_TIMEOUT_OF_SEVERAL
    if settings.redis_tls:
        connection = CONNECT_TIMEOUT_OF_TLS
    return {
        # The app may have to configure an external Redis.
        **({} if settings.redis_address else dict.fromkeys(CONFIGURE_ACTIONS, "none")),
        # Lettuce would wait for a minute.
        "SPRING_DATA_REDIS_TIMEOUT": f"{settings.redis_timeout_ms or response}ms",
        "SPRING_DATA_REDIS_CONNECTTIMEOUT": (
            f"{settings.redis_connect_timeout_ms or connection}ms"
        ),
    }
