"""Plans the switch from a hand-made site to the kit's site, and rolls that switch back."""

from collections import Counter
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, replace

from gevent.pool import Group

from roles.app.environment import cookie_attributes
from roles.engine.member import Member
from roles.lb.backends import Backend
from roles.lb.old_files import removed_files, rewritten_files, staying_servers
from roles.lb.other_sites import described
from roles.lb.steps import load
from session_cluster.features.adoption import state
from session_cluster.features.adoption.actions import act
from session_cluster.features.adoption.old_apps import OldAppEndpoint
from session_cluster.rollout.observing import START_MB, needed_mb
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import Place, Step, Where
from session_cluster.rollout.routing import Router
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import FactsOf, HostFacts
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.output.plan import ToDo
from session_cluster.shared.run.run import Run


@dataclass(frozen=True)
class OldApps:
    """The running JVMs of the hand-made site. `apps` maps each JVM to its name in messages.

    `backends` has an nginx upstream entry for each old JVM that keeps serving its in-memory
    sessions after the switch.
    """

    apps: Mapping[OldAppEndpoint, str]
    backends: Sequence[Backend]
    # The servers whose old app must stop before the new app starts, each with the reason.
    stopping: Mapping[Member, str]


def reason_to_stop_first(settings: Settings, facts: HostFacts) -> str:
    """Return why a server's old app can't run next to the new one; "" if it can."""
    if settings.migrations == "breaking":
        return 'migrations is "breaking"'
    if settings.restarts == "side_by_side":
        return ""
    if settings.restarts == "in_place":
        return 'restarts is "in_place"'
    needed = needed_mb(min(max(each.mb for each in facts.old_apps.values()), START_MB))
    if facts.available_mb >= needed or facts.active:
        return ""
    return f"{needed} MB of memory are needed, and {facts.available_mb} MB are available"


def old_apps_of(run: Run) -> OldApps:
    apps = {each: state.name_of(run, each) for each in state.running_apps(run)}
    servers = (each.member for each in apps if each.member in run.cluster.app)
    reasons = {each: reason_to_stop_first(run.settings, run.facts(each)) for each in servers}
    stopping = {server: reason for server, reason in reasons.items() if reason}
    return OldApps(apps, state.backends_with_visitors(run), stopping)


def lost_by_adoption(settings: Settings, old: OldApps) -> list[Place]:
    in_memory = old.apps.items() if not settings.session_profile.in_redis else ()
    stopped = [Place(Where.OLD_APP, name) for app, name in in_memory if app.member in old.stopping]
    return stopped if settings.adopt_apps else [Place(Where.UNLISTED_APP)]


def announced_files(cluster: Cluster, facts: FactsOf) -> Iterator[str]:
    """Yield the plan's sentences about changes to the old site's nginx files."""
    settings = cluster.settings
    for lb in cluster.lb:
        if removed := removed_files(settings, facts(lb)):
            yield f"Replaces {' and '.join(removed)} by {settings.nginx_site}."
        for path in rewritten_files(settings, facts(lb)):
            change = "it gets `include` lines for the kit's files"
            if path in settings.adopt_nginx:
                change = f"{settings.nginx_site} takes the place of the app's server blocks"
            yield f"Edits {path} on {lb.name}: {change}. The host keeps the original."
        if others := staying_servers(settings, facts(lb)):
            yield f"The server blocks of {described(others)} stay where they are."


def announced_adoption(settings: Settings, old: OldApps) -> Iterator[str]:
    cookie = cookie_attributes(settings, settings.uses_tls)
    attributes = ", ".join(f"{name} {value}" for name, value in cookie.items())
    yield (
        f"The new app has port {settings.app_port}, and its session cookie has {attributes}, "
        "unless the app sets other values."
    )
    for member, count in Counter(each.member for each in old.apps).items():
        if count > 1:
            yield ToDo(
                f"One JVM replaces the {count} on {member.name}. Check that its heap and its "
                "connection pools suffice for all their visitors."
            )
    for app, name in old.apps.items():
        if reason := old.stopping.get(app.member):
            yield (
                f"Stops {name} before the new app starts, because {reason}. Requests wait for "
                "that start, and for the old app's if it fails. If this run is killed, the "
                "site may be down for a minute plus one start."
            )
        elif not settings.session_profile.in_redis:
            yield (
                f"Keeps {name} running for its sessions, and stops it when it has had no "
                f"request for {settings.session_timeout or 'the session timeout'}."
            )
        else:
            yield f"Stops {name} when the new app has passed its checks and its watch."
    yield (
        "Compares the new site with the old one: the status, redirect and content type for each "
        "host name and location. A difference that this plan doesn't name is a failure."
    )
    yield "If anything fails, the old site comes back."


def restore_old_site(run: Run, hosts: Sequence[Member], crowded: Sequence[Member]) -> None:
    """Start the old apps, restore nginx's files and stop the kit's JVMs; raises RefusedError.

    `crowded` lists the hosts that can't run the old app and the kit's JVM at once. On these hosts,
    the kit's JVMs stop first, and nginx delays requests until the old app has started.
    """
    old_backends = state.old_backends(run, "active")
    if crowded:
        _route(run, [replace(each, held_by=run.lease.id) for each in old_backends])
        act(run, "stop_slots", crowded)
    act(run, "start_old", hosts)
    if crowded:
        # Release the delayed requests to the old apps.
        _route(run, old_backends)
    act(run, "restore_nginx", run.cluster.lb)
    act(run, "stop_slots", run.cluster.app)
    act(run, "end", hosts)


def _route(run: Run, backends: Sequence[Backend]) -> None:
    """Point nginx at these backends, ignoring errors.

    The caller changes the routing only to delay requests while the old app starts. If nginx can't
    load the change, requests fail for a while, but the old site can still be restored.
    """
    if backends:
        routing = Router(run).routing(Step(Action.ROUTE), backends)
        Group().map(lambda lb: load(run, lb, routing), run.cluster.lb)
