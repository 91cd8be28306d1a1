"""Finds the start pages (such as /) that a deploy has broken.

Each load balancer stores a record of the HTTP status to expect of each start page. The command
`session-cluster status` reports the pages whose response is worse than the record. From best to
worst, the ranks are: 2xx or 3xx; 401 or 403; another 4xx; 5xx or no response.
"""

from collections.abc import Callable, Collection, Iterator, Sequence
from dataclasses import dataclass, field
from functools import partial

from roles.agent.entrance.requests import Entrance, ProbeRequest, ProbeTimeouts
from roles.agent.entrance.start_pages import (
    Condition,
    IgnoredStatuses,
    ProbedStartPage,
    condition_of,
    has_failed,
    record_text,
    recorded_pages,
    shown,
    status_of,
)
from roles.agent.machine.network import ProbeResponse
from roles.agent.steps import record_start_pages
from roles.engine.agent import call_of
from roles.engine.member import Member
from roles.engine.steps.changes import required
from roles.lb.upstream import variable_name
from session_cluster.rollout.proof.asking import Ask, ask_site
from session_cluster.rollout.proof.differences import Difference, described
from session_cluster.rollout.proof.entrances import LOOPBACK, Entrances
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.comparison.front import desired_front, running_front
from session_cluster.shared.run.run import Run

MOST_PAGES = 10
# The timeouts before and after the cutover. A new JVM is still cold, so it gets more time.
BEFORE, AFTER = ProbeTimeouts(4, 8), ProbeTimeouts(15, 30)
NOT_FOUND = 404


def start_pages(settings: Settings, lb: Member) -> list[ProbedStartPage]:
    """Return the pages to request.

    The list has the app's start page and the first GET of the journey (a test visitor's scripted
    requests). The operator may supply custom server blocks (the setting `nginx_site`). The list
    then also has the URL / of each block that serves the app or a static front end.
    """
    main = _main_entrance(settings, lb)
    journey = [s.path for s in settings.journey if s.method == "GET" and "{" not in s.path]
    of_app = map(settings.public_path, (f"{settings.actuator.site}/", *journey[:1]))
    paths = dict.fromkeys(["/", *of_app] if settings.nginx_site else of_app)
    pages = {path: ProbeRequest(main, path) for path in paths}
    for entrance in _other_entrances(settings):
        pages.setdefault(f"{entrance.origin}/", ProbeRequest(entrance, "/"))
    return [ProbedStartPage(name, request) for name, request in pages.items()][:MOST_PAGES]


def _main_entrance(settings: Settings, lb: Member) -> Entrance:
    """Return where a load balancer reaches the app. The address is "" if that is unknown."""
    host, port, own = settings.site_host or lb.url_address, settings.visitor_port, settings.own_site
    usual = Entrance(host, LOOPBACK, port, settings.uses_tls, settings.proxy_protocol)
    if own is None:
        return usual
    # The operator's blocks may listen on one address only.
    entrances = Entrances(own.servers)
    of_app = [e._replace(host=host) for server in own.app_servers for e in entrances.of(server)]
    return min(of_app, key=lambda each: each.port != port, default=usual._replace(address=""))


def _other_entrances(settings: Settings) -> Iterator[Entrance]:
    """Yield a host name and port for each server block that serves the app or its front end.

    The app's first server block is skipped, because `start_pages` already covers it.
    """
    own = settings.own_site
    if own is None:
        return
    entrances, static = Entrances(own.servers), f"{variable_name(settings)}_static"
    for server in own.servers:
        is_front_end = any(static in each.value for each in server.below("root", "alias"))
        if server is not own.app_servers[0] and (is_front_end or server in own.app_servers):
            yield from sorted(entrances.of(server), key=lambda each: not each.has_tls)[:1]


@dataclass(frozen=True)
class FailedPage:
    """A start page that fails now."""

    page: ProbedStartPage
    difference: Difference
    is_broken: bool


@dataclass(kw_only=True)
class StartPages:
    """The start pages of one load balancer, whose `facts` are from before the rollout.

    The methods raise RefusedError if the host can't send the requests or record the statuses.
    """

    # A release may move the app's pages, so the settings with its paths are looked up each time.
    current_settings: Callable[[], Settings]
    lb: Member
    facts: HostFacts
    ask: Ask
    write_record: Callable[[Member, str], object]
    # By page name: the status before the rollout, and the latest response.
    _before: dict[str, int] = field(default_factory=dict)
    _now: dict[str, ProbeResponse] = field(default_factory=dict)

    def __post_init__(self) -> None:
        self._recorded = {each.name: each for each in recorded_pages(self.facts.start_pages)}
        self._ignored_statuses = IgnoredStatuses(
            self.settings.maintenance, self.settings.removed_pages
        )

    @property
    def settings(self) -> Settings:
        return self.current_settings()

    @property
    def _pages(self) -> list[ProbedStartPage]:
        return start_pages(self.settings, self.lb)

    def look_before(self) -> None:
        if any(each.held_by for each in self.facts.backends):
            # An interrupted run has left a hold, in which the requests might wait.
            self.recall()
            return
        pages = self._running_pages()
        found = self.ask(self.lb, [each.request for each in pages], BEFORE)
        self._before = {
            each.name: status_of(each.request, found[each.request])
            for each in pages
            if each.request in found
        }

    def recall(self) -> None:
        """Use the recorded statuses as the baseline, instead of requesting the pages."""
        self._before = {name: page.status for name, page in self._recorded.items()}

    def _running_pages(self) -> list[ProbedStartPage]:
        """Return the start pages that the site serves before the rollout.

        Newly configured pages are omitted, because nginx may not serve them yet. A request for a
        new host name, for example, could reach another site on the same nginx.
        """
        facts = self.facts
        if not facts.sends_to:
            return []
        if self._recorded:
            return [self._recorded[e.name] for e in self._pages if e.name in self._recorded]
        # The load balancer has no record, for example because a previous kit version deployed the
        # site. Fall back to the configured pages, provided that nginx already serves the configured
        # host names and ports.
        is_same = running_front(self.settings.paths, facts) == desired_front(self.settings)
        return self._pages if is_same else []

    def look(self, pages: Sequence[ProbedStartPage] | None = None) -> list[FailedPage]:
        """Request `pages`, by default all; return every page that worked before and fails now."""
        asked = self._pages if pages is None else pages
        found = self.ask(self.lb, [each.request for each in asked], AFTER)
        self._now |= {each.name: found[each.request] for each in asked if each.request in found}
        return [
            self._failure(page, self._before[page.name])
            for page in self._pages
            if self._fails(page, self._before.get(page.name))
        ]

    def _fails(self, page: ProbedStartPage, earlier: int | None) -> bool:
        if earlier is None or page.name not in self._now:
            return False
        return has_failed(
            page._replace(status=earlier), self._now[page.name], self._ignored_statuses
        )

    def _failure(self, page: ProbedStartPage, earlier: int) -> FailedPage:
        request, response = page.request, self._now[page.name]
        difference = Difference(described(request), str(earlier), shown(request, response))
        is_broken = condition_of(status_of(request, response)) == Condition.BROKEN
        return FailedPage(page, difference, is_broken)

    def record(self, accepted: Collection[str] = (), accepts_refusals: bool = False) -> list[str]:
        """Record each page's expected HTTP status on the load balancer; return warnings to print.

        A page's latest status becomes its expected status, unless the page has got worse. For
        example, if / went from 200 to 404, the record keeps 200 and the page gets a warning.
        `session-cluster status` then reports the page until it recovers.

        The caller can accept a worse status, which is then recorded without a warning:
        - `accepted` names the pages for which any status is accepted.
        - `accepts_refusals` accepts a 4xx status for every page.
        """
        pages, warnings = [], []
        for page in self._pages:
            response, expected = self._now.get(page.name), self._expected(page)
            status = status_of(page.request, response) if response else 0
            is_refusal = condition_of(status) != Condition.BROKEN
            if page.name in accepted or (accepts_refusals and is_refusal):
                expected = 0
            if response and self._fails(page, expected):
                result = shown(page.request, response)
                warnings.append(f"the start page fails: {described(page.request)} gets {result}")
            is_worse = condition_of(status) < condition_of(expected)
            pages.append(page._replace(status=expected if is_worse else status))
        if (text := record_text(pages)) != self.facts.start_pages:
            self.write_record(self.lb, text)
        return warnings

    def _expected(self, page: ProbedStartPage) -> int:
        """Return the HTTP status to expect of a page; 0 if nothing is expected.

        The result is normally the recorded status. Even a recorded 500 counts as normal, because
        many apps always respond to / with a server error.
        """
        recorded = self._recorded[page.name].status if page.name in self._recorded else 0
        response = self._now.get(page.name)
        is_front_end = bool(self.settings.static_folder) and page.request.path == "/"
        if is_front_end and response and response.status == 500:
            # A 500 is never normal for static files, so report it whatever the record says. Only a
            # status that ranks below the expected status is reported. Therefore expect at least
            # 404, which ranks just above 500.
            return max(recorded, NOT_FOUND, key=condition_of)
        return recorded


def start_pages_of(run: Run) -> list[StartPages]:
    def write_record(member: Member, text: str) -> None:
        record = record_start_pages.StartPageRecord(run.paths.state, text)
        required(run, member, *call_of(record_start_pages.main, record), seconds=60)

    ask = partial(ask_site, run)
    return [
        StartPages(
            current_settings=lambda: run.reports.settings,
            lb=lb,
            facts=run.facts(lb),
            ask=ask,
            write_record=write_record,
        )
        for lb in run.cluster.lb
    ]
