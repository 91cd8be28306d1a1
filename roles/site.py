"""The settings, limits and paths on which the load balancers, the app and Redis must agree."""

from dataclasses import dataclass, field
from typing import Annotated, Literal

from pydantic import Field, StringConstraints

from roles.agent.limits import MOST_UPLOAD_MB
from roles.engine.durations import Seconds, duration_for_spring, seconds_of
from roles.engine.paths import AppPath, EnginePaths
from roles.engine.setting_types import CookieName, RoleSettings, setting
from roles.engine.shares import Percent
from roles.profile import Profile

# The size of an nginx header buffer. It fits a 16 KB value plus the rest of the header line.
HEADER_BUFFER_KB = 20
# How many header buffers nginx may use for one request.
HEADER_BUFFERS = 2
# Tomcat's limit for request headers, which must fit the visitor's headers plus what nginx adds.
MOST_REQUEST_HEADERS_KB = HEADER_BUFFERS * HEADER_BUFFER_KB + 4
# The upload limit if neither the settings nor the app has a higher one.
UPLOAD_MB = 10
# Added to the upload limit, to allow for the non-file fields of a multipart request.
FORM_ALLOWANCE_MB = 1
NAMESPACE_PATTERN = r"^[A-Za-z0-9:_-]+$"


def app_upload_limit_mb(reported_mb: int) -> int:
    """Return the upload limit for an app that has reported its largest request; 0 is unknown."""
    # Never go below the default. nginx's limit applies to all requests, whereas each Spring
    # property limits only one kind, such as forms.
    return reported_mb if reported_mb > UPLOAD_MB + FORM_ALLOWANCE_MB else UPLOAD_MB


class SiteSettings(RoleSettings):
    """The settings for sessions, and the limits for requests and restarts."""

    session_profile: Literal[Profile.CLUSTERED, Profile.STICKY, Profile.LOCAL] = setting(
        example="sticky"
    )
    session_namespace: Annotated[str, StringConstraints(pattern=NAMESPACE_PATTERN)] = setting(
        example="shop", accepts="letters, digits and : _ -"
    )
    session_timeout: Annotated[str, duration_for_spring("1s", "365d")] | None = setting(
        example="2h"
    )
    session_cookie: CookieName = setting(example="SHOPSESSION", accepts="the name of a cookie")
    upload_limit_mb: Annotated[int, Field(ge=1, le=MOST_UPLOAD_MB)] | None = setting(example=50)
    app_heap_percent: Percent = setting(example=40)
    drain_timeout: Seconds = setting(example=60)
    readiness_timeout: Seconds = setting(example="5min")

    @property
    def session_timeout_seconds(self) -> int | None:
        """None if each release has its own timeout; see `SlotFacts.reported`."""
        return int(seconds_of(self.session_timeout)) if self.session_timeout else None


@dataclass(frozen=True, kw_only=True)
class RedisConnection:
    """How the app reaches its Redis, for templates/app/clustered.env.j2."""

    host: str
    port: int
    # The app's Redis credentials. `username` is None for an external Redis without ACL users, and
    # `password` is None for an external Redis that requires no password.
    username: str | None = None
    password: str | None = field(default=None, repr=False)
    # Each Sentinel as ADDRESS:PORT. If there are any, they replace `host` and `port`.
    sentinels: tuple[str, ...] = ()
    sentinel_master: str = ""
    uses_tls: bool = False
    # The CA certificate of the Redis that the kit manages. If empty, the app uses Java's default
    # trust store.
    ca: str = ""


class SitePaths(EnginePaths):
    """The files on an app server that concern both the app and Redis."""

    unit = AppPath("{app}.service")
    # The environment of the active JVM, which contains the Redis password.
    environment_file = AppPath("/etc/{app}/{app}.env")
    # The program that closes the app's connections to the former Redis primary after a failover.
    follower_program = AppPath("/etc/{app}/follow-redis.py")
    # Previous kit versions installed this in its place. It runs until a deploy replaces the unit.
    earlier_follower_script = AppPath("/etc/{app}/follow-redis.sh")
    follower_unit = AppPath("session-cluster-{app}-redis.service")
    follower_unit_file = AppPath("/etc/systemd/system/session-cluster-{app}-redis.service")
