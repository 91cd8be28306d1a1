"""The last check of a run: the site must answer through nginx on every load balancer.

Each load balancer asks its own nginx, so a firewall in front of it can't fail the check.
"""

import json
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import cache, partial
from urllib.parse import urljoin

from gevent import sleep
from pyinfra import logger
from pyinfra.api import FunctionCommand
from pyinfra.api.state import StateStage

from roles.agent.entrance.requests import ProbeRequest
from roles.agent.entrance.start_pages import (
    UNAVAILABLE,
    Condition,
    IgnoredStatuses,
    ProbedStartPage,
    condition_of,
    has_failed,
    recorded_pages,
    shown,
    status_of,
)
from roles.agent.machine.network import NO_RESPONSE, TIMED_OUT, ProbeResponse
from roles.agent.queries import explain_request
from roles.agent.queries.explain_request import Explanation
from roles.app.revisions import ORIGINAL
from roles.engine.agent import call_of
from roles.engine.errors import RefusedError
from roles.engine.member import Member
from roles.engine.replies import NoReply, reply_in
from roles.engine.steps.changes import Commands, refuse, step
from roles.engine.steps.run import Failure
from session_cluster.rollout.proof.asking import MARGIN_SECONDS, ask_site, ask_site_without_lock
from session_cluster.rollout.proof.differences import Difference, accepting_advice, described
from session_cluster.rollout.proof.entrances import MADE_UP
from session_cluster.rollout.proof.start_pages import AFTER, start_pages, start_pages_of
from session_cluster.rollout.start_page_check import PAUSES
from session_cluster.shared.cluster.facts import role_health
from session_cluster.shared.run.run import Run

# What a visitor gets if nginx doesn't answer, or can't reach the app.
UNANSWERED = (NO_RESPONSE, TIMED_OUT, 502, UNAVAILABLE, 504)


@dataclass(frozen=True)
class Findings:
    """What one load balancer's nginx has answered."""

    # The response to the app's start page; None if the load balancer can't request it.
    response: ProbeResponse | None = None
    # Whether no request reaches the app.
    is_down: bool = False
    # The start pages that used to work and are broken now, by name.
    broken: dict[str, Difference] = field(default_factory=dict)
    # The status of each start page that was requested, by name.
    statuses: dict[str, int] = field(default_factory=dict)

    @property
    def has_fault(self) -> bool:
        return self.is_down or bool(self.broken)


class SiteCheck:
    """The check of one load balancer. Its methods raise RefusedError if the host can't be asked."""

    def __init__(self, run: Run, lb: Member) -> None:
        self._run, self._lb = run, lb
        self.findings = Findings()

    @property
    def _pages(self) -> list[ProbedStartPage]:
        return start_pages(self._run.reports.settings, self._lb)

    @property
    def _request(self) -> ProbeRequest:
        """The request for the app's start page, which the rollout may have moved."""
        settings = self._run.reports.settings
        path = settings.public_path(f"{settings.actuator.site}/")
        return next(page.request for page in self._pages if page.name == path)

    def look(self) -> Findings:
        run, lb = self._run, self._lb
        ask = partial(ask_site if run.stage == StateStage.Execute else ask_site_without_lock, run)
        found = ask(lb, [page.request for page in self._pages], AFTER)
        ignored = IgnoredStatuses(run.settings.maintenance or run.facts(lb).maintenance, ())
        response = found.get(self._request)
        is_down = _is_unanswered(response, ignored)
        if is_down:
            # The app itself may always give its start page such a status. It then answers a
            # request for a page that doesn't exist.
            other = self._request._replace(path=urljoin(self._request.path, MADE_UP))
            is_down = _is_unanswered(ask(lb, [other], AFTER).get(other), ignored)
        recorded = {page.name: page.status for page in recorded_pages(run.facts(lb).start_pages)}
        pages = [page._replace(status=recorded.get(page.name, 0)) for page in self._pages]
        statuses = {p.name: found[p.request].status for p in pages if p.request in found}
        self.findings = Findings(response, is_down, _broken(pages, found, ignored), statuses)
        return self.findings

    def require(self) -> None:
        """Raise RefusedError, with the cause, if the site still fails after some attempts."""
        run, found = self._run, self.look()
        for pause in PAUSES:
            if found.has_fault:
                sleep(pause)
                found = self.look()
        if found.response is None:
            self.skip("this load balancer doesn't have the address at which the site listens")
        elif found.is_down:
            self._judge_outage(found.response)
        accepted = run.settings.accepted_differences
        if new := [each for each in found.broken.values() if each.id not in accepted]:
            reason = f"{new[0].request} gets {new[0].after}, but used to get {new[0].before}"
            raise self._failure("A start page fails", reason, [accepting_advice(new)])
        if found.broken:
            pages = next(each for each in start_pages_of(run) if each.lb == self._lb)
            pages.look()
            pages.record(accepted=found.broken)

    def skip(self, reason: str) -> None:
        self.findings = Findings()
        logger.warning(f"    The site was not checked on {self._lb.name}: {reason}.")
        self._run.record.note_skipped_check(self._lb.name, "the site answers", reason)

    def _judge_outage(self, response: ProbeResponse) -> None:
        run, seconds = self._run, AFTER.request_seconds
        failed = explain_request.FailedRequest(
            json.dumps(self._request), seconds, run.paths.error_log
        )
        result = run.ask(self._lb, *call_of(explain_request.main, failed), seconds + MARGIN_SECONDS)
        found = reply_in(Explanation, result)
        if isinstance(found, NoReply):
            found = Explanation([], was_closed=False)
        if found.was_closed and run.settings.nginx_site:
            self.skip("nginx_site closes the connections that come from the load balancer itself")
            return
        reason = f"{described(self._request)} gets {response.shown_status}"
        raise self._failure("The site doesn't answer through nginx", reason, found.errors)

    def _failure(self, what: str, reason: str, lines: list[str]) -> RefusedError:
        run = self._run
        run.failure = Failure(self._lb.name, what, f"{what}: {reason}")
        details = (f"    {line}" for line in dict.fromkeys([*_symptoms(run), *lines]))
        advice = (
            "The run's changes stay. See `session-cluster status`, `session-cluster logs`, and "
            f"{run.paths.error_log} on {self._lb.name}."
        )
        return RefusedError("\n".join([f"{what}: {reason}.", *details, advice]))


def _is_unanswered(response: ProbeResponse | None, ignored: IgnoredStatuses) -> bool:
    if response is None or (ignored.maintenance and response.status == UNAVAILABLE):
        return False
    return response.status in UNANSWERED


def _broken(
    pages: list[ProbedStartPage], found: dict[ProbeRequest, ProbeResponse], ignored: IgnoredStatuses
) -> dict[str, Difference]:
    """Return the pages with a server error that they didn't have. A release may remove a page."""
    return {
        page.name: Difference(described(page.request), str(page.status), shown(page.request, now))
        for page in pages
        if (now := found.get(page.request)) and has_failed(page, now, ignored)
        if condition_of(status_of(page.request, now)) == Condition.BROKEN
    }


def _symptoms(run: Run) -> Iterator[str]:
    """Yield why hosts serve no visitors, as `status` would find it."""
    if run.settings.release == ORIGINAL:
        return
    run.checks_health = True
    for member in run.members:
        run.forget(member)
    for member in run.members:
        for role in run.cluster.roles(member):
            if outage := role_health(run.cluster, member, role, run.facts_or_error(member)).outage:
                yield f"{member.name}: {outage}"


def _has_same_entrance(run: Run, lb: Member) -> bool:
    """Return whether the hand-made site has the name, port and scheme that the settings give."""
    settings, port = run.settings, run.settings.visitor_port
    run.refresh(lb)
    return any(
        port in site.ports and (port in site.tls_at) == settings.uses_tls
        for site in run.facts(lb).nginx_sites
        if site.file in settings.adopt_nginx and settings.site_host in (None, *site.names)
    )


@cache
def site_check_of(run: Run, lb: Member) -> SiteCheck:
    return SiteCheck(run, lb)


def _needs_lock(run: Run, check: SiteCheck) -> bool:
    """Return whether a run that may have nothing else to do has found a fault.

    Such a run skips the lock and all steps. To fail like any other, with a report, an entry in the
    audit log and its hook, it must have a step that is due.
    """
    asks_user = run.inventory.state.should_check_for_changes()
    if asks_user or any(map(run.needs_update, run.cluster.app)):
        return False
    return check.look().has_fault


@step("Check that the site answers")
def finish(run: Run, member: Member) -> Commands:
    if member not in run.cluster.lb:
        return
    check = site_check_of(run, member)
    try:
        if run.stage != StateStage.Execute:
            if _needs_lock(run, check):
                yield FunctionCommand(refuse, ("The site doesn't answer.",), {})
        elif run.settings.release == ORIGINAL and not _has_same_entrance(run, member):
            check.skip("the hand-made site has another name or port than the settings")
        else:
            check.require()
    except RefusedError as error:
        yield FunctionCommand(refuse, (str(error),), {})
