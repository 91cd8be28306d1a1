"""Builds the nginx routing for a rollout step.

A routing is nginx's list of backends, with the related configuration. The setting `linger` is how
long a draining slot may go on serving its existing visitors with the previous release.
"""

from collections.abc import Sequence
from dataclasses import replace
from functools import partial
from typing import TypeVar

from roles.agent.limits import DEFAULT_SESSION_SECONDS, LEAST_LINGER
from roles.agent.slots.reported import ReportedProperties
from roles.app.environment import configured_cookie_value
from roles.app.facts import AppFacts
from roles.engine.durations import in_largest_unit, seconds_of
from roles.lb.backends import Backend
from roles.lb.cookies import CookieNames, SessionCookies, safe_cookie_attribute
from roles.lb.steps import Routing
from roles.lb.upstream import ProxiedApp
from roles.profile import Profile
from roles.site import app_upload_limit_mb
from session_cluster.features.certificates.steps import tls_files
from session_cluster.rollout.plan.actions import Action, Trait
from session_cluster.rollout.plan.model import AFTER_LINGER, Plan, Slot, Step
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.run.run import Run

Timed = TypeVar("Timed", Slot, Backend)


def _linger(settings: Settings, plan: Plan) -> str:
    """Return the setting `linger`, or else the longest session timeout of the draining slots."""
    timeouts = (slot.session_seconds for slot in plan.slots(Action.DRAIN))
    longest = max(timeouts, default=DEFAULT_SESSION_SECONDS)
    return settings.linger or settings.session_timeout or in_largest_unit(longest)


def linger_after(route: Step, settings: Settings, plan: Plan) -> int:
    """Return the seconds from a change of the routing until the end of `linger`."""
    least = LEAST_LINGER
    if route.drains:
        least += settings.drain_timeout
    # Keep the previous release running well beyond the watches, so that it is available for a
    # rollback.
    watches = sum(step.action.has(Trait.WATCHES) for step in plan.steps)
    least += 2 * watches * settings.watch_seconds
    return max(int(seconds_of(_linger(settings, plan))), least)


def longest_linger(settings: Settings, plan: Plan) -> str:
    """Return the longest time for which a plan lets a slot drain, formatted for messages."""
    routes = (
        step for step in plan.steps if step.action is Action.ROUTE and plan.begins_linger(step)
    )
    seconds = max((linger_after(route, settings, plan) for route in routes), default=0)
    linger = _linger(settings, plan)
    return f"{seconds}s" if seconds > seconds_of(linger) else linger


class Router:
    """Builds the routings of one rollout.

    A routing is final (`is_final`) if all servers run the desired release and settings. Only a
    final routing can end maintenance mode. `is_recovery` is true while the kit recovers from a
    failed rollout, and then no routing is final.
    """

    def __init__(self, run: Run, is_recovery: bool = False) -> None:
        self.cluster, self.facts, self.decision = run.cluster, run.facts, run.decision
        self.tls_files, self.is_recovery = partial(tls_files, run), is_recovery
        # The name of the session cookie, by slot ID, for the slots that have passed their health
        # checks since the hosts' facts were read.
        self.accepted_cookies = run.record.cookies
        self.reports = run.reports
        self._host_time, self._linger_ends = run.host_time, 0

    def begin_linger(self, route: Step, plan: Plan) -> None:
        seconds = linger_after(route, self.cluster.settings, plan)
        self._linger_ends = int(self._host_time()) + seconds

    def timed(self, each: Timed) -> Timed:
        """Replace the planner's placeholder `AFTER_LINGER` with the time when `linger` ends."""
        return replace(each, until=self._linger_ends) if each.until == AFTER_LINGER else each

    def routing(
        self, step: Step, old_apps: Sequence[Backend] = (), is_breaking: bool = False
    ) -> Routing:
        backends = [*(self.timed(each) for each in step.backends), *old_apps]
        is_final = step.is_final and not self.is_recovery
        holds_long = is_breaking and any(each.held_by for each in backends)
        app, static = self.proxied_app(is_final, backends), self._static_for(step.revisions)
        return Routing(
            self.cluster.lb,
            backends,
            app,
            drains=step.drains,
            is_final=is_final,
            holds_long=holds_long,
            static=static,
            tls_files=self.tls_files,
        )

    def proxied_app(self, is_final: bool, backends: Sequence[Backend] = ()) -> ProxiedApp:
        """Return what nginx's configuration needs to know about the app."""
        settings, reports = self.reports.settings, self.reports.behind(backends, is_final)
        servers = [self.facts(server) for server in self.cluster.app]
        partitioned = configured_cookie_value(settings, "partitioned") or ""
        upload_mb = max((each.upload_mb for each in reports), default=0)
        return ProxiedApp(
            settings.actuator.context_path,
            self._cookie_names(servers),
            has_swapped=self._has_swapped(servers),
            has_lasting_cookie=(configured_cookie_value(settings, "max-age") or "-")[0] != "-",
            has_partitioned_cookie=partitioned.lower() == "true",
            actuators=self._actuator_paths(reports),
            cookie_path=safe_cookie_attribute(configured_cookie_value(settings, "path")),
            cookie_domain=safe_cookie_attribute(configured_cookie_value(settings, "domain")),
            upload_limit_mb=app_upload_limit_mb(upload_mb),
        )

    def _actuator_paths(self, reports: Sequence[ReportedProperties]) -> set[str]:
        actuator = self.cluster.settings.actuator
        configured = set() if actuator.has_own_port else {actuator.base}
        return configured | {each.actuator for each in reports if each.actuator}

    def can_delete_redis_cookie(self) -> bool:
        """Return whether browsers drop Spring Session's cookie when they get Tomcat's."""
        app, servers = self.proxied_app(is_final=True), map(self.facts, self.cluster.app)
        cookies = SessionCookies((), app.cookies, self.cluster.settings.session_cookie)
        scopes = {slot.cookie_scope for each in servers for slot in each.slots if slot.cookie_scope}
        is_replaced = cookies.in_memory == cookies.in_redis or cookies.may_delete_other_cookie
        return is_replaced and scopes <= {app.cookie_scope}

    def _has_swapped(self, servers: Sequence[AppFacts]) -> bool:
        """Return whether the site has ever swapped, or is about to."""
        lbs = [self.facts(each) for each in self.cluster.lb]
        profiles = {
            self.decision.profile,
            *(revision.profile for each in servers for revision in each.revisions),
            *(backend.profile for each in lbs for backend in each.backends),
            *(Profile(name) for each in lbs for name in each.cookie_of_profile),
        }
        return len({profile.in_redis for profile in profiles if profile}) > 1

    def _cookie_names(self, servers: Sequence[AppFacts]) -> CookieNames:
        of_slots = {slot.id: slot.cookie for server in servers for slot in server.slots}
        of_profiles = {
            Profile(profile): name
            for member in self.cluster.lb
            for profile, name in self.facts(member).cookie_of_profile.items()
            if name
        }
        for server in servers:
            profiles = {each.name: each.profile for each in server.revisions}
            # `history` begins with the oldest revision, so the newest name wins.
            for revision in server.history:
                if revision in profiles and revision in server.cookie_of:
                    of_profiles[profiles[revision]] = server.cookie_of[revision]
        configured = configured_cookie_value(self.cluster.settings, "name")
        return CookieNames(configured, {**of_slots, **self.accepted_cookies}, of_profiles)

    def static_by_revision(self) -> dict[str, str]:
        servers = map(self.facts, self.cluster.app)
        return {name: version for facts in servers for name, version in facts.static_of.items()}

    def _static_for(self, revisions: Sequence[str]) -> str:
        """Return the version of the static files to serve; "" keeps the current version.

        `revisions` names the revisions that are active on the app servers. A new front end may need
        the new API, so nginx serves the older files until all servers are updated.
        """
        decision, lbs = self.decision, [self.facts(each) for each in self.cluster.lb]
        if not (decision.static or any(facts.static for facts in lbs)):
            return ""
        older = [name for name in revisions if name != decision.revision]
        if not older:
            return decision.static
        version = self.static_by_revision().get(older[0], "")
        if all(version in facts.static_versions for facts in lbs):
            return version
        # A load balancer lacks the older revision's files, so leave the served files unchanged.
        # But if a load balancer serves no static files yet, switch to the new release's files.
        # nginx needs static files to load the operator's server blocks (the setting `nginx_site`).
        return "" if all(facts.static for facts in lbs) else decision.static
