"""The app's environment variables for Redis: address, login and time-outs."""

from roles.agent.slots.environment import CONFIGURE_ACTIONS
from roles.redis.access import redis_places
from roles.redis.group import RedisGroup
from roles.redis.sentinel_files import failover_timeout_ms
from roles.redis.settings import RedisSettings

# Spring's name for the CA of the kit's own Redis.
BUNDLE = "sessioncluster"
TRUSTED = f"SPRING_SSL_BUNDLE_PEM_{BUNDLE.upper()}_TRUSTSTORE_CERTIFICATE"
# An app reads everything from Redis over one connection, which one thread decrypts. Lettuce offers
# only AES, which takes a JVM several times as long until it has compiled it for the processor, and
# some JVMs never do: large sessions would arrive more slowly than visitors request them.
CIPHERS = f"SPRING_SSL_BUNDLE_PEM_{BUNDLE.upper()}_OPTIONS_CIPHERS"
QUICK_CIPHER = "TLS_CHACHA20_POLY1305_SHA256"
# In milliseconds: for a response, for a connection to a single Redis host, and to one of several;
# group_data/app.py explains them.
TIMEOUT = 2500
CONNECT_TIMEOUT, CONNECT_TIMEOUT_OF_SEVERAL = 1300, 600
# For its first connection, a JVM that has just started loads everything that TLS needs.
CONNECT_TIMEOUT_OF_TLS = 2500


def redis_environment(group: RedisGroup, password: str, ca: str = "") -> dict[str, str]:
    """Return the variables with which the app finds its Redis, logs in and separates its keys.

    `ca` is that of the kit's own Redis if it uses TLS; "" if there is none yet.
    """
    settings = group.settings
    return {
        # Spring Boot 3.x reads the first name, 4.x the second.
        "SPRING_SESSION_REDIS_NAMESPACE": settings.session_namespace,
        "SPRING_SESSION_DATA_REDIS_NAMESPACE": settings.session_namespace,
        **redis_place(group, password),
        # Overrides what is built into the JAR.
        "SPRING_DATA_REDIS_DATABASE": "0",
        **redis_tls_variables(settings.redis_tls, ca),
        **_redis_login(settings, password),
    }


def redis_place(group: RedisGroup, password: str) -> dict[str, str]:
    """Return the address of the app's Redis, or of its Sentinels."""
    settings = group.settings
    if group.replicates:
        # Lettuce asks them at each connection. Don't set spring.data.redis.lettuce.read-from:
        # Lettuce would reconnect to the host that it knows.
        return {
            "SPRING_DATA_REDIS_SENTINEL_MASTER": settings.paths.redis_group,
            "SPRING_DATA_REDIS_SENTINEL_NODES": ",".join(redis_places(group)),
            "SPRING_DATA_REDIS_SENTINEL_USERNAME": settings.app_name,
            "SPRING_DATA_REDIS_SENTINEL_PASSWORD": password,
        }
    return {
        "SPRING_DATA_REDIS_HOST": settings.redis_address or group.every[0].address,
        "SPRING_DATA_REDIS_PORT": str(settings.redis_app_port),
    }


def redis_tls_variables(tls: bool, ca: str) -> dict[str, str]:
    """Return whether the app uses TLS with Redis, and the CA that it trusts there, if any.

    Without one, it trusts the same CAs as its Java.
    """
    if not ca:
        return {"SPRING_DATA_REDIS_SSL_ENABLED": "true" if tls else "false"}
    return {
        "SPRING_DATA_REDIS_SSL_ENABLED": "true",
        "SPRING_DATA_REDIS_SSL_BUNDLE": BUNDLE,
        TRUSTED: ca,
        CIPHERS: QUICK_CIPHER,
    }


def _redis_login(settings: RedisSettings, password: str) -> dict[str, str]:
    login = {
        "SPRING_DATA_REDIS_USERNAME": settings.redis_user,
        "SPRING_DATA_REDIS_PASSWORD": password,
    }
    if settings.redis_address:
        # An external Redis may have no users, or require no password.
        return {name: value for name, value in login.items() if value}
    return login | {"SPRING_DATA_REDIS_USERNAME": settings.app_name}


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
