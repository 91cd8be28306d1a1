"""Builds the environment variables with which the kit configures the app.

Most variables override the app's own properties, because they must match nginx, Redis or the slots.
Those with the prefix FALLBACK don't: the kit's library applies them only where the app sets
nothing.

Some variables depend on the session profile, such as `sticky` (sessions in memory) or `clustered`
(sessions in Redis). These variables come from templates/app/PROFILE.env.j2.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from roles.agent.slots.environment import EXCLUDE, FALLBACK, KIT_EXCLUSIONS
from roles.agent.slots.environment_file import parse_environment, quoted
from roles.agent.slots.jvm_limits import SESSION_TIMEOUT
from roles.app.actuator import LOOPBACK
from roles.app.artifact import Artifact
from roles.app.dependencies import boot_is_before, keeps_own_sessions
from roles.app.proxies import internal_proxies
from roles.app.settings import AppSettings
from roles.app.spring import (
    OWNED,
    REDIS_AUTO_CONFIGURATIONS,
    SESSION_AUTO_CONFIGURATIONS,
    SHUTDOWN_PHASE,
    SHUTDOWN_SECONDS,
    boot2_variables,
    canonical,
    configured_names,
    configured_values,
    variable_name,
)
from roles.engine.member import Member
from roles.engine.templates import render
from roles.site import (
    FORM_ALLOWANCE_MB,
    HEADER_BUFFER_KB,
    MOST_REQUEST_HEADERS_KB,
    UPLOAD_MB,
    RedisConnection,
)

COOKIE = "server.servlet.session.cookie"
INTERNAL_PROXIES = "SERVER_TOMCAT_REMOTEIP_INTERNALPROXIES"
COOKIE_ATTRIBUTES = ("http-only", "secure", "same-site")
# The timeouts of Spring Session, of a servlet container and of WebFlux.
TIMEOUTS = ("SPRING_SESSION_TIMEOUT", SESSION_TIMEOUT, "SERVER_REACTIVE_SESSION_TIMEOUT")
# Asks the library which of the app's own profiles the kit's default profile turns off.
DEFAULT_PROFILE_MARK = "SESSION_CLUSTER_DEFAULT_PROFILE"
# The kit sets these properties, but must not print their values, which may contain secrets.
SECRET = {"spring.data.redis.password", "spring.data.redis.url", "java.opts"}
# The kit sets these properties if there are several Redis hosts.
SENTINEL = {f"spring.data.redis.sentinel.{name}" for name in ("master", "nodes", "username")}
# The kit sets these properties if the Redis that it manages uses TLS.
SSL_BUNDLE = {
    "spring.data.redis.ssl.bundle",
    "spring.ssl.bundle.pem.sessioncluster.truststore.certificate",
    "spring.ssl.bundle.pem.sessioncluster.options.ciphers",
}


@dataclass(frozen=True)
class Peers:
    """What the app needs to know about the other hosts.

    `load_balancers` are IP addresses, and `uses_tls` is true if the load balancers serve HTTPS.
    `redis` is None if the app uses no Redis. `redis_defaults` are environment variables for Redis
    that the operator may override.
    """

    load_balancers: Sequence[str]
    uses_tls: bool = False
    redis: RedisConnection | None = None
    redis_defaults: Mapping[str, str] = field(default_factory=dict)


def cookie_defaults(uses_tls: bool) -> dict[str, str]:
    """Return the kit's fallbacks for server.servlet.session.cookie.*, keyed by attribute name."""
    # Without TLS, leave `secure` unset. Spring then marks the cookie as Secure depending on the
    # X-Forwarded-Proto header from the load balancers.
    secure = {"secure": "true"} if uses_tls else {}
    return {"http-only": "true", **secure}


def configured_cookie_value(settings: AppSettings, attribute: str) -> str | None:
    """Return the operator's value for a property of the session cookie, such as `name`.

    Returns None if there is none, or if it has a placeholder, which only the JVM can resolve.
    """
    values = configured_values(f"{COOKIE}.{attribute}", *settings.given_properties)
    return str(values[-1]) if values and "${" not in str(values[-1]) else None


def cookie_attributes(settings: AppSettings, uses_tls: bool) -> dict[str, str]:
    """Return the session cookie's attributes, unless the app sets others than the fallbacks."""
    configured = {name: configured_cookie_value(settings, name) for name in COOKIE_ATTRIBUTES}
    given = {name: value.lower() for name, value in configured.items() if value}
    return cookie_defaults(uses_tls) | given


def app_environment(
    settings: AppSettings,
    member: Member,
    peers: Peers,
    artifact: Artifact | None = None,
    secrets: Mapping[str, str] | None = None,
) -> dict[str, str]:
    """Return an app server's environment for its session profile.

    Names follow Spring's rule for environment variables: upper case, _ for dots, no dashes.
    """
    defaults = _defaults(settings)
    # Tomcat must also trust the app server's own address, because the health checks connect from
    # that address and send the same X-Forwarded headers as a load balancer.
    if proxies := internal_proxies([*peers.load_balancers, member.address]):
        defaults[INTERNAL_PROXIES] = proxies
    environment = {
        # Double each backslash, because systemd unescapes JAVA_OPTS when it splits the value into
        # arguments.
        "JAVA_OPTS": settings.app_java_opts.replace("\\", "\\\\"),
        "SPRING_PROFILES_ACTIVE": settings.active_profiles,
        "SPRING_CONFIG_ADDITIONALLOCATION": "file:" + settings.paths.properties_file,
        "SERVER_ADDRESS": member.address,
        "SERVER_PORT": str(settings.app_port),
        "SERVER_SHUTDOWN": "graceful",
        "SERVER_SSL_ENABLED": "false",
        **(dict.fromkeys(TIMEOUTS, settings.session_timeout) if settings.session_timeout else {}),
        **({DEFAULT_PROFILE_MARK: "1"} if settings.spring_profiles is None else {}),
        **parse_environment(_render_profile(settings, peers.redis, artifact)).variables,
        **{FALLBACK + name: value for name, value in _fallbacks(peers.uses_tls).items()},
    }
    defaults |= peers.redis_defaults
    names = configured_names(settings.given_properties)
    if artifact and boot_is_before(artifact, 3):
        defaults |= boot2_variables(
            environment | defaults, {*names, *map(canonical, settings.app_secrets)}
        )
    # Drop the default of each property that the operator sets, because an environment variable
    # would take precedence over that value.
    defaults = {name: value for name, value in defaults.items() if canonical(name) not in names}
    return {**environment, **defaults, **settings.app_environment, **(secrets or {})}


def render_redis_lines(settings: AppSettings, redis: RedisConnection) -> str:
    """Return the lines of the environment with which the app reaches this Redis."""
    return render(
        "app/clustered.env.j2",
        quoted=quoted,
        session_namespace=settings.session_namespace,
        redis=redis,
    )


def _render_profile(
    settings: AppSettings, redis: RedisConnection | None, artifact: Artifact | None
) -> str:
    if settings.session_profile.in_redis:
        return render_redis_lines(settings, redis) if redis else ""
    # Without Redis sessions, the kit normally disables Spring Session. Leave Spring Session enabled
    # if the app uses it with another store, such as JDBC.
    needed = SESSION_AUTO_CONFIGURATIONS if artifact and keeps_own_sessions(artifact) else ()
    return render(
        f"app/{settings.session_profile}.env.j2",
        quoted=quoted,
        session_namespace=settings.session_namespace,
        redis=redis,
        session_auto_configurations=[
            name for name in SESSION_AUTO_CONFIGURATIONS if name not in needed
        ],
        session_and_redis_auto_configurations=[
            name for name in REDIS_AUTO_CONFIGURATIONS if name not in needed
        ],
    )


def _defaults(settings: AppSettings) -> dict[str, str]:
    """Return the variables that override the app's properties, but not the operator's."""
    actuator, management = settings.actuator, dict[str, str]()
    if actuator.has_own_port:
        management["MANAGEMENT_SERVER_PORT"] = str(actuator.port)
    if actuator.binds_to_loopback:
        management["MANAGEMENT_SERVER_ADDRESS"] = LOOPBACK
    return {
        **management,
        **(upload_limits(settings.upload_limit_mb) if settings.upload_limit_mb else {}),
        "MANAGEMENT_ENDPOINT_HEALTH_PROBES_ENABLED": "true",
        # Leave Redis out of the readiness check, so that a short Redis outage doesn't take all
        # servers out of rotation at once.
        "MANAGEMENT_ENDPOINT_HEALTH_GROUP_READINESS_INCLUDE": "readinessState",
    }


def _fallbacks(uses_tls: bool) -> dict[str, str]:
    """Return the variables that give way to any value of the app, without their prefix."""
    cookie = cookie_defaults(uses_tls)
    return {
        "SERVER_FORWARDHEADERSSTRATEGY": "native",
        SHUTDOWN_PHASE: f"{SHUTDOWN_SECONDS}s",
        **upload_limits(UPLOAD_MB),
        # Track sessions only by cookie. By default, Tomcat also appends ;jsessionid=… to the URLs
        # on a visitor's first page, which breaks the forms on that page.
        "SERVER_SERVLET_SESSION_TRACKINGMODES": "cookie",
        # Accept headers as large as the load balancers accept.
        "SERVER_MAXHTTPREQUESTHEADERSIZE": f"{MOST_REQUEST_HEADERS_KB}KB",
        "SERVER_TOMCAT_MAXHTTPRESPONSEHEADERSIZE": f"{HEADER_BUFFER_KB}KB",
        **{variable_name(f"{COOKIE}.{name}"): value for name, value in cookie.items()},
    }


def upload_limits(file_mb: int) -> dict[str, str]:
    request = f"{file_mb + FORM_ALLOWANCE_MB}MB"
    return {
        "SPRING_SERVLET_MULTIPART_MAXFILESIZE": f"{file_mb}MB",
        "SPRING_SERVLET_MULTIPART_MAXREQUESTSIZE": request,
        "SERVER_TOMCAT_MAXSWALLOWSIZE": request,
        "SERVER_TOMCAT_MAXHTTPFORMPOSTSIZE": request,
    }


def plain_names(settings: AppSettings, uses_tls: bool, of_redis: Iterable[str]) -> frozenset[str]:
    """Return the canonical names of the kit's variables whose values are safe to print."""
    fallbacks = {*_fallbacks(uses_tls), *(name.removeprefix(FALLBACK) for name in of_redis)}
    kit_names = {
        *OWNED,
        *SENTINEL,
        *SSL_BUNDLE,
        *TIMEOUTS,
        *_defaults(settings),
        *fallbacks,
        *(FALLBACK + name for name in fallbacks),
        *(f"{COOKIE}.{name}" for name in COOKIE_ATTRIBUTES),
        KIT_EXCLUSIONS,
        EXCLUDE,
        DEFAULT_PROFILE_MARK,
        INTERNAL_PROXIES,
    }
    return frozenset(map(canonical, kit_names - SECRET))
