"""Converts the old app's session and Redis properties to the kit's settings.

The old app is a Spring Boot app that was deployed without the kit. The kit is taking it over.
"""

from collections.abc import Iterator
from math import ceil
from urllib.parse import unquote, urlsplit

from roles.app.artifact import Artifact
from roles.app.dependencies import boot_is_before
from roles.engine.durations import in_largest_unit, seconds_of
from session_cluster.features.adoption.old_site.spring_query import LIST, SpringAnswer

REDIS_PASSWORD = "ADOPTED_REDIS_PASSWORD"
REDIS_PORT = "6379"
# Each pair has the current name, and the name before Spring Boot 3 or 4.
REDIS_PREFIXES = ("spring.data.redis", "spring.redis")
NAMESPACES = ("spring.session.data.redis.namespace", "spring.session.redis.namespace")
CLUSTER_NODES = f"cluster.nodes{LIST}"
REDIS_NAMES = (
    *("url", "host", "port", "username", "password", "ssl", "ssl.enabled"),
    *("database", "sentinel.master", CLUSTER_NODES),
)
# With the highest precedence first. The first one counts only for Spring Session.
TIMEOUTS = (
    "spring.session.timeout",
    "server.servlet.session.timeout",
    "server.reactive.session.timeout",
)
SESSION_PROPERTIES = (
    *(f"{prefix}.{name}" for prefix in REDIS_PREFIXES for name in REDIS_NAMES),
    *NAMESPACES,
    *TIMEOUTS,
)
# The largest session_timeout, which stands for Tomcat's "never".
ENDLESS_SECONDS = 365 * 24 * 3600


class OldRedis:
    """The Redis that the old app's properties name."""

    def __init__(self, answer: SpringAnswer, artifact: Artifact) -> None:
        self._answer = answer
        # The app's own connection factory may read the names of the other version.
        self._prefixes = REDIS_PREFIXES[::-1] if boot_is_before(artifact, 3) else REDIS_PREFIXES
        self._namespace = answer.value(NAMESPACES[1 if boot_is_before(artifact, 4) else 0])
        self._url = urlsplit(self._value("url"))
        self.port = str(self._url.port or self._value("port") or REDIS_PORT)
        self.password = unquote(self._url.password or "") or self._value("password")

    def _value(self, name: str) -> str:
        return self._answer.value(*(f"{prefix}.{name}" for prefix in self._prefixes))

    @property
    def settings(self) -> dict[str, object]:
        url, port = self._url, self.port
        host = url.hostname or self._value("host") or "localhost"
        found = {
            "redis_address": "127.0.0.1" if host == "localhost" else host,
            "redis_port": port != REDIS_PORT and port.isdecimal() and int(port),
            "redis_user": unquote(url.username or "") or self._value("username"),
            "redis_password_from": self.password and REDIS_PASSWORD,
            "redis_tls": url.scheme == "rediss"
            or "true" in (self._value("ssl.enabled"), self._value("ssl")),
            "session_namespace": self._namespace,
        }
        return {name: value for name, value in found.items() if value}

    @property
    def url_properties(self) -> list[str]:
        """The properties with a URL, which Spring Boot prefers to the kit's host and port."""
        names = (f"{prefix}.url" for prefix in REDIS_PREFIXES)
        return list(filter(self._answer.value, names))

    def obstacles(self) -> Iterator[str]:
        databases = (self._value("database"), self._url.path.strip("/"))
        if not {"", "0"}.issuperset(databases):
            yield "The old app uses another Redis database than 0, the only one that the kit uses."
        if self._value("sentinel.master") or self._value(CLUSTER_NODES):
            yield (
                "The old app uses Redis Sentinel or Cluster, which the kit can't use from outside."
            )


def session_timeout(answer: SpringAnswer) -> str:
    """Return the old app's timeout as a value of session_timeout; "" if it has no valid one."""
    time = answer.value(*(TIMEOUTS[1:] if answer.sessions == "memory" else TIMEOUTS)).strip()
    try:
        seconds = 0 if time.startswith("-") else ceil(seconds_of(time, "s"))
    except ValueError:
        return ""
    return in_largest_unit(seconds if 0 < seconds < ENDLESS_SECONDS else ENDLESS_SECONDS)
