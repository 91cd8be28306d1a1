"""Renders nginx's upstream file, which routes requests to the app's slots (JVM instances)."""

import re
from collections.abc import Collection, Sequence
from dataclasses import KW_ONLY, dataclass, field, replace
from functools import partial

from roles.agent.hold.backends import STANDBY
from roles.agent.hold.routes import BALANCED, IN_REDIS, CookieRoute
from roles.engine.installed_files import checksum
from roles.engine.templates import render
from roles.lb.backends import ADOPTED, ID_LENGTH, Backend, balancing_of
from roles.lb.cookies import ENCODED_UUID, CookieNames, SessionCookies, fits_nginx_variable
from roles.lb.inherited import map_sizes
from roles.lb.routes import route_by_address, routes_to_redis, routes_to_slots
from roles.lb.settings import LbSettings
from roles.site import UPLOAD_MB

# These templates are rendered into a single file, which can be replaced atomically. With several
# files, nginx or the hold service (which delays requests during a restart) could read a partly
# updated configuration.
TEMPLATES = (
    "nginx/conf.d/upstream/header.conf.j2",
    "nginx/conf.d/upstream.conf.j2",
    "nginx/conf.d/upstream/slots.conf.j2",
    "nginx/conf.d/upstream/failover.conf.j2",
    "nginx/conf.d/upstream/cookies.conf.j2",
)
# The suffix of upstreams without keepalive connections.
NO_KEEPALIVE_SUFFIX = "-once"
# With the setting nginx_site, the operator supplies a server block. A request then takes this path:
#   operator's server block -> upstream <app_name>-inner -> kit's server block -> app
INNER = "-inner"
# Appended to INNER for the variant of that upstream with keepalive connections.
KEEPALIVE_SUFFIX = "-kept"


@dataclass(frozen=True)
class ProxiedApp:
    """What nginx must know about the app behind it."""

    # The app's context path, without a trailing slash.
    path: str = ""
    cookies: CookieNames = field(default_factory=CookieNames)
    _: KW_ONLY
    # Whether the site has switched between in-memory sessions and Redis sessions. A visitor may
    # then have two session cookies, one from Tomcat and one from Spring Session.
    has_swapped: bool = False
    # Actuator's paths, which visitors must not reach.
    actuators: Collection[str] = ()
    # Whether the app's properties give the session cookie a Max-Age.
    has_lasting_cookie: bool = False
    # Whether they mark it as Partitioned.
    has_partitioned_cookie: bool = False
    # The session cookie's path and domain, if the app's properties set them.
    cookie_path: str = ""
    cookie_domain: str = ""
    # The largest upload that the app accepts.
    upload_limit_mb: int = UPLOAD_MB

    @property
    def cookie_scope(self) -> str:
        """The attributes with which nginx deletes an outdated session cookie."""
        domain = f"; Domain={self.cookie_domain}" if self.cookie_domain else ""
        return f"Path={self.cookie_path or self.path or '/'}{domain}"


def is_upstream(app_name: str, name: str) -> bool:
    of_slot = "-(at|without|besides)-[0-9a-f]+"
    kinds = rf"{of_slot}|-by-address|-servers|{INNER}({KEEPALIVE_SUFFIX})?"
    own = rf"{re.escape(app_name)}({kinds})?({NO_KEEPALIVE_SUFFIX})?"
    return bool(re.fullmatch(rf"{own}|{re.escape(app_name)}-acme", name))


def variable_name(settings: LbSettings) -> str:
    return settings.app_name.replace("-", "_")


def _oldest(backends: Sequence[Backend], server: Backend) -> Backend:
    """Return the oldest slot that has in-memory sessions and is on the same host as `server`.

    If there is no such slot, return `server`.

    nginx normally routes a request by the slot ID inside the session ID. If the session ID has no
    slot ID, nginx picks a host by the client's address. nginx then uses that host's oldest slot,
    which is the most likely to have the session.
    """
    slots = [each for each in backends if each.host == server.host and each.profile.pins_visitors]
    own = [each for each in slots if each == server or each.state == "draining"]
    return min(own, key=lambda each: (len(each.id) == ID_LENGTH, each == server), default=server)


def render_upstream(
    settings: LbSettings,
    backends: Sequence[Backend],
    app: ProxiedApp,
    old_upstream: Sequence[str] = (),
) -> str:
    """Return the file's text. `old_upstream` has the directives that choose an adopted backend."""
    servers = [each for each in backends if each.state in ("active", "out")]
    adopted = [each for each in backends if each.state == ADOPTED]
    with_assets = [e for e in backends if e.state not in ("out", "removed") and not e.held_by]
    cookies = SessionCookies(backends, app.cookies, settings.session_cookie)
    # Decide where new visitors go. If any server is in rotation, they are load-balanced. If no
    # server is in rotation but a server is restarting (`held_by` is set), they wait for that
    # server.
    preferred = min(
        servers, key=lambda each: (not each.in_rotation, each.state == "out", not each.held_by)
    )
    in_memory = [each for each in backends if each.profile.pins_visitors and each.state != STANDBY]
    in_redis = [each for each in backends if each.profile.in_redis and each.state != "out"]
    routes = list(
        routes_to_slots(in_memory, in_redis, cookies, f"{variable_name(settings)}_server")
    )
    if in_redis:
        routes += routes_to_redis(cookies) if in_memory else [CookieRoute(IN_REDIS, ".")]
    if in_memory and (adopted or not preferred.held_by):
        routes.append(route_by_address(cookies))
    targets = [f"{each.address} {each.state} {each.held_by}" for each in backends]
    render_part = partial(
        render,
        app_name=settings.app_name,
        # `pool` is the name of the upstream that lists the app servers.
        #
        # With nginx_site, the operator writes `proxy_pass http://<app_name>` as a placeholder,
        # which completed_site.py replaces. Avoid naming the upstream <app_name> in that case.
        # Otherwise, a missed placeholder would silently bypass the kit's server block.
        pool=f"{settings.app_name}-servers" if settings.nginx_site else settings.app_name,
        variable=variable_name(settings),
        v=f"${variable_name(settings)}",
        once=NO_KEEPALIVE_SUFFIX,
        map_sizes=map_sizes(settings.own_site),
        escape=re.escape,
        balancing=balancing_of(backends, settings.sticky_by),
        backends=backends,
        servers=servers,
        default=preferred.id if preferred.held_by else BALANCED,
        routes=routes,
        routing_id=checksum(*map(" ".join, routes), *targets)[:16],
        in_memory=in_memory,
        with_assets=with_assets if settings.asset_paths and with_assets[1:] else [],
        in_redis=in_redis,
        old_upstream=old_upstream if adopted else (),
        oldest=adopted or [_oldest(backends, server) for server in servers],
        memory_cookie=cookies.in_memory,
        fits_variable=fits_nginx_variable,
        encoded_uuid=ENCODED_UUID,
        has_lasting_cookie=app.has_lasting_cookie,
        has_partitioned_cookie=app.has_partitioned_cookie,
        redis_cookie=cookies.in_redis,
        has_two_cookies=app.has_swapped and cookies.may_delete_other_cookie,
        reported_cookies=cookies.reported if app.has_swapped else {},
        cookie_scope=app.cookie_scope,
        slashed_scope=replace(app, path=f"{app.path}/").cookie_scope,
    )
    return "\n".join(map(render_part, TEMPLATES))
