"""Checks through nginx that the site's start pages still work after a deploy's cutover.

Start pages are the URLs, such as /, that the kit requests to check the site. After a failure, this
module can also restore the previous `nginx_site` (the file with the user's nginx server blocks).
"""

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, replace
from functools import partial
from time import monotonic

from gevent import sleep
from gevent.pool import Group

from roles.engine.errors import HostError, RefusedError
from roles.engine.member import Member
from roles.lb.previous_site import previous_site
from roles.lb.steps import Routing
from session_cluster.rollout.load_balancers import LoadBalancers
from session_cluster.rollout.observing import Observer
from session_cluster.rollout.plan.actions import Action
from session_cluster.rollout.plan.model import Problem, Step, StepError
from session_cluster.rollout.progress import Progress
from session_cluster.rollout.proof.differences import Difference, accepting_advice
from session_cluster.rollout.proof.start_pages import FailedPage, StartPages

# The seconds to wait before each retry. They are short, because visitors may be getting errors.
PAUSES = (1, 2)


def problems_with(
    found: Mapping[Member, Sequence[Difference]], accepted: Sequence[str]
) -> list[Problem]:
    """Return a problem for each load balancer on which a response has changed.

    `accepted` has the IDs of the differences to ignore, from the setting `accept_differences`.
    """
    every = [each for differences in found.values() for each in differences]
    new = list(dict.fromkeys(each for each in every if each.id not in accepted))
    reason = "1 response has changed" if len(new) == 1 else f"{len(new)} responses have changed"
    lines = (*(line for each in new for line in each.lines), accepting_advice(every))
    return [
        Problem(lb.name, reason, lines=lines) for lb in found if set(found[lb]).intersection(new)
    ]


def record_start_pages(sites: Sequence[StartPages], progress: Progress) -> None:
    """Request the start pages, and store their HTTP statuses on the load balancers.

    Call this after a rollout that has no `StartPageCheck`, such as a rollback. A failing page only
    causes a warning. A 4xx is stored as the page's normal status, because the restored release may
    not have that page.
    """

    def record(site: StartPages) -> None:
        site.look()
        progress.warn(site.lb.name, site.record(accepts_refusals=True))

    _on_each(sites, record, progress)


def _on_each(
    sites: Sequence[StartPages], work: Callable[[StartPages], object], progress: Progress
) -> None:
    """Call `work` for all load balancers concurrently.

    If a load balancer can't send the requests, only warn, because the release is not at fault.
    """

    def on(site: StartPages) -> None:
        try:
            work(site)
        except RefusedError as error:
            reason = error.reason if isinstance(error, HostError) else str(error)
            progress.warn(site.lb.name, [f"the start page is not checked: {reason}"])
            progress.record.note_skipped_check(site.lb.name, "start page", reason)

    Group().map(on, sites)


@dataclass
class StartPageCheck:
    """Fails a rollout if a start page worked before the rollout, but fails after the cutover."""

    make_start_pages: Callable[[], list[StartPages]]
    observer: Observer
    progress: Progress
    _is_settled: bool = False

    def look_before(self) -> None:
        """Get the pages' HTTP statuses before the rollout, as the baseline for `check`.

        Call this before the rollout first reloads nginx. That reload activates any change to
        `nginx_site`, which could alter the statuses.
        """
        self._sites, self._revisions = self.make_start_pages(), self._running_revisions()
        # When resuming an interrupted deploy, take the baseline from the statuses that are stored
        # on the load balancers. The interrupted deploy may already have broken a page. New requests
        # would put that failure into the baseline, and `check` would then ignore it.
        is_resumed = bool(self.observer.previous_revisions())
        before = StartPages.recall if is_resumed else StartPages.look_before
        _on_each(self._sites, before, self.progress)

    def _running_revisions(self) -> dict[str, str | None]:
        return {each.name: self.observer.facts(each).revision for each in self.observer.cluster.app}

    def check(self, find_outage: Callable[[], str | None], will_watch: bool) -> None:
        """Raise StepError if a start page fails.

        `find_outage` describes a suspected outage of the database or Redis, or returns None.
        `will_watch` is true if the rollout will next monitor the new release for errors.
        """
        if self._is_settled:
            return
        began, accepted = monotonic(), self.observer.cluster.settings.accepted_differences
        failures = self._lasting_failures()
        found = {lb: [each.difference for each in failed] for lb, failed in failures.items()}
        problems = problems_with(found, accepted)
        is_broken = any(each.is_broken for failed in failures.values() for each in failed)
        outage = find_outage() if problems and is_broken else None
        if outage and will_watch:
            # The outage may end during the monitoring. The caller repeats this check afterwards.
            return
        self._is_settled = True
        for site in self._sites:
            has_passed = site.lb.name not in (each.host for each in problems)
            self.progress.record.note_check(site.lb.name, "start page", began, has_passed)
        if problems:
            self.progress.step_failed()
            raise StepError(Step(Action.VISIT), [replace(each, stays=outage) for each in problems])

        def record(site: StartPages) -> None:
            names = [each.page.name for each in failures.get(site.lb, ())]
            self.progress.warn(site.lb.name, site.record(names))

        _on_each(self._sites, record, self.progress)

    def _lasting_failures(self) -> dict[Member, list[FailedPage]]:
        failures: dict[Member, list[FailedPage]] = {}

        def look(site: StartPages) -> None:
            failed = failures[site.lb] = site.look()
            for pause in PAUSES:
                if failed:
                    sleep(pause)
                    failed = failures[site.lb] = site.look([each.page for each in failed])

        _on_each(self._sites, look, self.progress)
        return failures

    def restore_nginx_site(
        self, error: StepError, routing_of: Callable[[Step], Routing], lbs: LoadBalancers
    ) -> Iterator[str]:
        """Undo a change of `nginx_site` that may have caused `error`, and yield messages.

        Call this after the app servers have been recovered from the failed rollout.
        """
        self.observer.read_again()
        facts = self.observer.facts
        changed = [s for s in self._sites if facts(s.lb).own_site_sum != s.facts.own_site_sum]
        start_page_failed = error.step.action is Action.VISIT
        # The step named "return" checks that returning test visitors still have their sessions.
        # A new `nginx_site` can make that step fail by rewriting or dropping cookies.
        has_lost_session = error.step.action is Action.RETURN
        may_be_cause = changed and (has_lost_session or any(self._lasting_failures().values()))
        if not (start_page_failed or may_be_cause):
            return
        if changed and self._running_revisions() != self._revisions:
            yield "nginx keeps the new nginx_site, which may belong to the release that runs."
        elif changed:
            yield from dict.fromkeys(Group().map(partial(self._restore, routing_of, lbs), changed))
        failures = self._lasting_failures()
        if failing := [lb.name for lb, failed in failures.items() if failed]:
            yield f"The start page still fails on {' and '.join(failing)}."
        elif len(failures) == len(self._sites) and not has_lost_session:
            yield "The start page works again."

    def _restore(
        self, routing_of: Callable[[Step], Routing], lbs: LoadBalancers, site: StartPages
    ) -> str:
        lb, facts = site.lb, self.observer.facts(site.lb)
        files = previous_site(site.settings, site.facts)
        if not files:
            return f"The previous nginx_site of {lb.name} is unknown, so the new one stays."
        routing = routing_of(Step(Action.ROUTE, backends=facts.backends))
        if problem := lbs.load_on(lb, replace(routing, restored=files)):
            return f"{lb.name} can't load its previous files again ({problem.reason})."
        ending = " That has ended maintenance mode." if facts.maintenance else ""
        return (
            "nginx has its previous server blocks again. Every command installs the nginx_site "
            f"that you have, so correct it first.{'' if site.facts.maintenance else ending}"
        )
