"""Turns a step's backends into all that nginx must know."""

from collections.abc import Sequence
from dataclasses import dataclass, replace
from time import time
from typing import TypeVar

from roles.agent.slots.revisions import newest_revisions
from roles.app.actuator import path_on_site_port
from roles.app.environment import configured_cookie_value
from roles.app.facts import AppFacts
from roles.lb.backends import Backend
from roles.lb.steps import Routing
from roles.lb.upstream import ProxiedApp
from session_cluster.rollout.linger import linger_after
from session_cluster.rollout.model import AFTER_LINGER, Slot, Step
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.facts import FactsOf
from session_cluster.shared.run.decision import Decision

Timed = TypeVar("Timed", Slot, Backend)


@dataclass
class Router:
    """Makes the routings of one rollout. That of a recovery is never final."""

    cluster: Cluster
    facts: FactsOf
    decision: Decision
    is_recovery: bool = False
    _linger_ends: int = 0

    def begin_linger(self, route: Step, watches: bool) -> None:
        self._linger_ends = int(time()) + linger_after(route, self.cluster.settings, watches)

    def timed(self, each: Timed) -> Timed:
        """Fill in the end of `linger`, which the planner leaves open."""
        return replace(each, until=self._linger_ends) if each.until == AFTER_LINGER else each

    def routing(
        self, step: Step, old_apps: Sequence[Backend] = (), is_breaking: bool = False
    ) -> Routing:
        backends = [*(self.timed(each) for each in step.backends), *old_apps]
        is_final = step.is_final and not self.is_recovery
        holds_long = is_breaking and any(each.held_by for each in backends)
        app, static = self.proxied_app(is_final), self._static_for(step.revisions)
        return Routing(self.cluster.lb, backends, app, step.drains, is_final, holds_long, static)

    def proxied_app(self, is_final: bool) -> ProxiedApp:
        """Return the app as nginx must know it; until `is_final`, also with its current paths."""
        settings, decision = self.cluster.settings, self.decision
        servers = [self.facts(server) for server in self.cluster.app]
        urls = {decision.actuator, *(each.actuator or "" for each in servers if not is_final)}
        stores = {
            decision.profile,
            *(store for each in servers for store in self._kept_stores(each)),
        }
        return ProxiedApp(
            settings.actuator.site,
            configured_cookie_value(settings, "name"),
            has_swapped=len(stores) > 1,
            has_lasting_cookie=(configured_cookie_value(settings, "max-age") or "-")[0] != "-",
            actuators={path for url in urls if (path := path_on_site_port(url))},
        )

    def _kept_stores(self, server: AppFacts) -> set[str]:
        """Leave out the revisions that this run deletes: the next run would change nginx again."""
        history, new = list(server.history), self.decision.revision
        if self.decision.artifact and server.revision != new:
            history = [*(name for name in history if name != new), new]
        kept = newest_revisions(history, self.cluster.settings.keep_releases)
        return {each.profile for each in server.revisions if each.name in kept}

    def static_by_revision(self) -> dict[str, str]:
        servers = map(self.facts, self.cluster.app)
        return {name: version for facts in servers for name, version in facts.static_of.items()}

    def _static_for(self, revisions: Sequence[str]) -> str:
        """Return the static files for these active revisions; "" if nginx keeps those that it has.

        A new front end may need the new API, so it is served only once all servers are updated.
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
        # nginx_site can't be loaded without any.
        return "" if all(facts.static for facts in lbs) else decision.static
