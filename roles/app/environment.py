"""Builds the environment variables with which the kit configures the app.

Some variables depend on the session profile, such as `sticky` (sessions in memory) or `clustered`
(sessions in Redis). These variables come from templates/app/PROFILE.env.j2.
"""

from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field

from roles.agent.slots.environment import EXCLUDE
from roles.agent.slots.environment_file import parse_environment, quoted
from roles.agent.slots.jvm_limits import SESSION_TIMEOUT
from roles.app.actuator import LOOPBACK
from roles.app.artifact import Artifact
from roles.app.dependencies import boot_is_before, has_library, keeps_own_sessions
from roles.app.jar_properties import active_properties, effective, list_elements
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
from roles.app.written_values import NEW_FORWARDING, WrittenValues, written_values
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
    """Return the kit's defaults for server.servlet.session.cookie.*, keyed by attribute name."""
    # Without TLS, leave `secure` unset. Spring then marks the cookie as Secure depending on the
    # X-Forwarded-Proto header from the load balancers.
    secure = {"secure": "true"} if uses_tls else {}
    return {"http-only": "true", "same-site": "lax", **secure}


def configured_cookie_value(settings: AppSettings, attribute: str) -> str | None:
    """Return the operator's value for a property of the session cookie, such as `name`, or None."""
    name = f"{COOKIE}.{attribute}"
    values = configured_values(name, *settings.given_properties)
    return str(values[-1]) if values else None


def cookie_attributes(settings: AppSettings, uses_tls: bool) -> dict[str, str]:
    """Return the session cookie's expected attributes: the kit's defaults, unless overridden."""
    return {
        attribute: (configured_cookie_value(settings, attribute) or default).lower()
        for attribute, default in cookie_defaults(uses_tls).items()
    }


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
    secrets = secrets or {}
    written = written_values(settings, artifact, secrets)
    defaults, timeout = _defaults(settings, peers.uses_tls, written), written.session_timeout
    profile = _render_profile(settings, peers.redis, artifact, secrets)
    profile_variables = dict(parse_environment(profile).variables)
    # The template has merged the kit's and the operator's excluded auto-configurations into one
    # list. The operator's variables must not overwrite the merged list, so keep the list separate
    # and apply it after them.
    excluded = {EXCLUDE: profile_variables.pop(EXCLUDE)} if EXCLUDE in profile_variables else {}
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
        # All session stores get the same timeout, so that a swap doesn't change it.
        **(dict.fromkeys(("SPRING_SESSION_TIMEOUT", SESSION_TIMEOUT), timeout) if timeout else {}),
        **profile_variables,
    }
    defaults |= peers.redis_defaults
    if timeout and artifact and _is_reactive(artifact):
        defaults["SERVER_REACTIVE_SESSION_TIMEOUT"] = timeout
    names = configured_names(settings.given_properties) | written.left_to_app
    if canonical(NEW_FORWARDING) in names:
        del defaults["SERVER_FORWARDHEADERSSTRATEGY"]
    # Spring Boot 2's aliases must not refer to a variable that the kit leaves out.
    defaults = {
        name: value
        for name, value in defaults.items()
        if canonical(name) not in written.left_to_app
    }
    if artifact and boot_is_before(artifact, 3):
        defaults |= boot2_variables(
            environment | defaults, {*names, *map(canonical, settings.app_secrets)}
        )
    # Drop the default of each property that the operator or the app sets, because an environment
    # variable would take precedence over that value.
    defaults = {name: value for name, value in defaults.items() if canonical(name) not in names}
    other_secrets = {name: value for name, value in secrets.items() if name not in excluded}
    return environment | defaults | settings.app_environment | excluded | other_secrets


def render_redis_lines(settings: AppSettings, redis: RedisConnection) -> str:
    """Return the lines of the environment with which the app reaches this Redis."""
    return render(
        "app/clustered.env.j2",
        quoted=quoted,
        session_namespace=settings.session_namespace,
        redis=redis,
    )


def _render_profile(
    settings: AppSettings,
    redis: RedisConnection | None,
    artifact: Artifact | None,
    secrets: Mapping[str, str],
) -> str:
    if settings.session_profile.in_redis:
        return render_redis_lines(settings, redis) if redis else ""
    # Without Redis sessions, the kit normally disables Spring Session. Leave Spring Session enabled
    # if the app uses it with another store, such as JDBC.
    needed = SESSION_AUTO_CONFIGURATIONS if artifact and keeps_own_sessions(artifact) else ()
    own_exclusions = _exclusions(settings, secrets)
    if artifact and not own_exclusions:
        own_exclusions = packaged_exclusions(artifact, settings)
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
        own_exclusions=own_exclusions,
    )


def _is_reactive(artifact: Artifact) -> bool:
    return has_library(artifact, "spring-webflux") and not has_library(artifact, "spring-webmvc")


def _defaults(settings: AppSettings, uses_tls: bool, written: WrittenValues) -> dict[str, str]:
    """Return the environment variables that the operator's settings may override."""
    file_limit_mb = settings.upload_limit_mb or UPLOAD_MB
    request_limit = f"{written.upload_limit_mb + FORM_ALLOWANCE_MB}MB"
    actuator, management = settings.actuator, dict[str, str]()
    if actuator.has_own_port:
        management["MANAGEMENT_SERVER_PORT"] = str(actuator.port)
    if actuator.binds_to_loopback:
        management["MANAGEMENT_SERVER_ADDRESS"] = LOOPBACK
    return {
        **management,
        "SERVER_FORWARDHEADERSSTRATEGY": "native",
        SHUTDOWN_PHASE: f"{SHUTDOWN_SECONDS}s",
        "SPRING_SERVLET_MULTIPART_MAXFILESIZE": f"{file_limit_mb}MB",
        "SPRING_SERVLET_MULTIPART_MAXREQUESTSIZE": request_limit,
        "SERVER_TOMCAT_MAXSWALLOWSIZE": request_limit,
        # Track sessions only by cookie. By default, Tomcat also appends ;jsessionid=… to the URLs
        # on a visitor's first page, which breaks the forms on that page.
        "SERVER_SERVLET_SESSION_TRACKINGMODES": "cookie",
        # Accept headers as large as the load balancers accept.
        "SERVER_MAXHTTPREQUESTHEADERSIZE": f"{MOST_REQUEST_HEADERS_KB}KB",
        "SERVER_TOMCAT_MAXHTTPRESPONSEHEADERSIZE": f"{HEADER_BUFFER_KB}KB",
        **{
            variable_name(f"{COOKIE}.{key}"): value
            for key, value in cookie_defaults(uses_tls).items()
        },
        "SERVER_TOMCAT_MAXHTTPFORMPOSTSIZE": f"{file_limit_mb + FORM_ALLOWANCE_MB}MB",
        "MANAGEMENT_ENDPOINT_HEALTH_PROBES_ENABLED": "true",
        # Leave Redis out of the readiness check, so that a short Redis outage doesn't take all
        # servers out of rotation at once.
        "MANAGEMENT_ENDPOINT_HEALTH_GROUP_READINESS_INCLUDE": "readinessState",
    }


def plain_names(settings: AppSettings, uses_tls: bool, of_redis: Iterable[str]) -> frozenset[str]:
    """Return the canonical names of the kit's variables whose values are safe to print."""
    kit_names = {
        *OWNED,
        *SENTINEL,
        *SSL_BUNDLE,
        *_defaults(settings, uses_tls, written_values(settings)),
        *of_redis,
        EXCLUDE,
        INTERNAL_PROXIES,
    }
    return frozenset(map(canonical, kit_names - SECRET))


def packaged_exclusions(artifact: Artifact, settings: AppSettings) -> list[str]:
    """Return the auto-configurations that a JAR's own properties exclude."""
    properties = active_properties(artifact.documents, settings.active_profiles)
    return list_elements(effective(properties, EXCLUDE))


def _exclusions(settings: AppSettings, secrets: Mapping[str, str]) -> list[str]:
    """Return the auto-configurations that the operator's settings exclude.

    The kit adds these names to its own value of SPRING_AUTOCONFIGURE_EXCLUDE. Spring doesn't merge
    lists, so the kit's variable would otherwise override the operator's exclusions.
    """
    return [
        str(name).strip()
        for value in configured_values(EXCLUDE, *settings.given_properties, secrets)
        for name in (value if isinstance(value, list) else str(value).split(","))
    ]
