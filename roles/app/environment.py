"""The app's environment variables, which include Spring's properties for the session profile."""

from collections.abc import Mapping

from roles.app.actuator import LOOPBACK
from roles.app.artifact import Artifact
from roles.app.dependencies import boot_is_before, keeps_own_sessions
from roles.app.jar_properties import active_properties, effective, list_elements
from roles.app.old_boot import boot2_variables
from roles.app.proxies import internal_proxies
from roles.app.spring import (
    OWNED,
    REDIS_AUTO_CONFIGURATIONS,
    SESSION_AUTO_CONFIGURATIONS,
    SHUTDOWN_PHASE,
    SHUTDOWN_SECONDS,
    asked_names,
    asked_values,
    canonical,
)
from roles.cluster import Cluster
from roles.engine.member import Member
from roles.lb.nginx_features import HEADER_BUFFER_KB, MOST_REQUEST_HEADERS_KB
from roles.redis.app_environment import redis_defaults, redis_environment, redis_speech
from roles.settings import Settings
from roles.templates import environment_value

COOKIE = "server.servlet.session.cookie"
# Space for the other fields of a multipart request.
FORM_ALLOWANCE_MB = 1
INTERNAL_PROXIES = "SERVER_TOMCAT_REMOTEIP_INTERNALPROXIES"
EXCLUDE = "SPRING_AUTOCONFIGURE_EXCLUDE"
# The kit's properties that must stay hidden.
SECRET = {"spring.data.redis.password", "spring.data.redis.url"}
# Set for several Redis hosts. Operators can't set any property with this prefix.
SENTINEL = {f"spring.data.redis.sentinel.{name}" for name in ("master", "nodes", "username")}


def cookie_defaults(settings: Settings) -> dict[str, str]:
    """Return the kit's defaults for the session cookie, by the last part of each property."""
    # Over plain HTTP, Spring decides by the X-Forwarded-Proto header of the load balancers.
    secure = {"secure": "true"} if settings.uses_tls else {}
    return {"http-only": "true", "same-site": "lax", **secure}


def asked_of_cookie(settings: Settings, attribute: str) -> str | None:
    """Return the operator's value for a property of the session cookie, such as `name`, or None."""
    name = f"{COOKIE}.{attribute}"
    values = asked_values(name, settings.spring_properties, settings.app_environment)
    return str(values[-1]) if values else None


def cookie_attributes(settings: Settings) -> dict[str, str]:
    """Return the session cookie's expected attributes: the operator's, or else the kit's."""
    return {
        attribute: (asked_of_cookie(settings, attribute) or default).lower()
        for attribute, default in cookie_defaults(settings).items()
    }


def app_environment(
    cluster: Cluster,
    member: Member,
    redis_password: str | None,
    artifact: Artifact | None = None,
    redis_authority: str = "",
) -> dict[str, str]:
    """Return an app server's environment for its session profile.

    `redis_password` is only needed if the app uses Redis. `redis_authority` is the CA that the app
    trusts for the kit's Redis over TLS. Names follow Spring's rule for environment variables: upper
    case, _ for dots, no dashes.
    """
    settings = cluster.settings
    defaults, excluded = _defaults(settings), dict[str, str]()
    # The health checks connect from the server itself, with a load balancer's headers.
    if proxies := internal_proxies([*(lb.address for lb in cluster.every_lb), member.address]):
        defaults[INTERNAL_PROXIES] = proxies
    environment = {
        # systemd removes one backslash of each pair when it splits the options.
        "JAVA_OPTS": settings.app_java_opts.replace("\\", "\\\\"),
        "SPRING_PROFILES_ACTIVE": settings.active_profiles,
        "SPRING_CONFIG_ADDITIONALLOCATION": "file:" + settings.paths.properties_file,
        "SERVER_ADDRESS": member.address,
        "SERVER_PORT": str(settings.app_port),
        "SERVER_FORWARDHEADERSSTRATEGY": "native",
        "SERVER_SHUTDOWN": "graceful",
        "SERVER_SSL_ENABLED": "false",
        "SPRING_SESSION_TIMEOUT": settings.session_timeout,
        "SERVER_SERVLET_SESSION_TIMEOUT": settings.session_timeout,
    }
    if settings.uses_redis:
        environment |= redis_environment(cluster, redis_password or "", redis_authority)
        defaults |= redis_defaults(cluster)
    if settings.session_profile != "clustered":
        # An app that uses Redis for caches and locks only loses Spring Session.
        own = SESSION_AUTO_CONFIGURATIONS if settings.uses_redis else REDIS_AUTO_CONFIGURATIONS
        needed = SESSION_AUTO_CONFIGURATIONS if artifact and keeps_own_sessions(artifact) else ()
        others = _exclusions(settings) or (
            packaged_exclusions(artifact, settings) if artifact else []
        )
        classes = [name for name in own if name not in needed] + others
        excluded[EXCLUDE] = ",".join(dict.fromkeys(classes))
    names = asked_names([settings.spring_properties, settings.app_environment])
    if artifact and boot_is_before(artifact, 3):
        defaults |= boot2_variables(
            environment | defaults, {*names, *map(canonical, settings.app_secrets)}
        )
    # The environment would override the operator's properties, so it leaves out their defaults.
    defaults = {name: value for name, value in defaults.items() if canonical(name) not in names}
    return environment | defaults | settings.app_environment | excluded


def _defaults(settings: Settings) -> dict[str, str]:
    """Return the defaults that spring_properties and app_environment may override."""
    request_limit = f"{settings.upload_limit_mb + FORM_ALLOWANCE_MB}MB"
    actuator, management = settings.actuator, dict[str, str]()
    if actuator.has_own_port:
        management["MANAGEMENT_SERVER_PORT"] = str(actuator.port)
    if actuator.is_bound_here:
        management["MANAGEMENT_SERVER_ADDRESS"] = LOOPBACK
    return {
        **management,
        SHUTDOWN_PHASE: f"{SHUTDOWN_SECONDS}s",
        "SPRING_SERVLET_MULTIPART_MAXFILESIZE": f"{settings.upload_limit_mb}MB",
        "SPRING_SERVLET_MULTIPART_MAXREQUESTSIZE": request_limit,
        "SERVER_TOMCAT_MAXSWALLOWSIZE": request_limit,
        # Otherwise the first page has session IDs in its links, and its forms fail.
        "SERVER_SERVLET_SESSION_TRACKINGMODES": "cookie",
        # As large as the load balancers accept.
        "SERVER_MAXHTTPREQUESTHEADERSIZE": f"{MOST_REQUEST_HEADERS_KB}KB",
        "SERVER_TOMCAT_MAXHTTPRESPONSEHEADERSIZE": f"{HEADER_BUFFER_KB}KB",
        **{_variable(f"{COOKIE}.{key}"): value for key, value in cookie_defaults(settings).items()},
        "SERVER_TOMCAT_MAXHTTPFORMPOSTSIZE": request_limit,
        "MANAGEMENT_ENDPOINT_HEALTH_PROBES_ENABLED": "true",
        # A short Redis outage must not take all servers out of rotation at once.
        "MANAGEMENT_ENDPOINT_HEALTH_GROUP_READINESS_INCLUDE": "readinessState",
    }


def _variable(name: str) -> str:
    return name.replace(".", "_").replace("-", "").upper()


def plain_names(cluster: Cluster) -> frozenset[str]:
    """Return the canonical names of the kit's variables that hold no secret."""
    defaults = {*_defaults(cluster.settings), *redis_defaults(cluster)}
    own = {*OWNED, *SENTINEL, *defaults, *redis_speech(True, "any"), EXCLUDE, INTERNAL_PROXIES}
    return frozenset(map(canonical, own - SECRET))


def packaged_exclusions(artifact: Artifact, settings: Settings) -> list[str]:
    """Return the auto-configurations that a JAR's own properties exclude."""
    properties = active_properties(artifact.documents, settings.active_profiles)
    return list_elements(effective(properties, EXCLUDE))


def _exclusions(settings: Settings) -> list[str]:
    """Return the operator's exclusions, which the environment would otherwise replace."""
    return [
        str(name).strip()
        for value in asked_values(EXCLUDE, settings.spring_properties, settings.app_environment)
        for name in (value if isinstance(value, list) else str(value).split(","))
    ]


def render_lines(environment: Mapping[str, str]) -> str:
    """Return a line for each variable, as in app.env.j2."""
    return "\n".join(f"{name}={environment_value(value)}" for name, value in environment.items())
