"""Forty visitors from several addresses, who request a page every second and note its status."""

from collections import Counter
from contextlib import contextmanager
from dataclasses import dataclass, field
from functools import partial
from itertools import cycle, islice
from time import monotonic

import httpx

from lab.visitor_threads import VisitorThreads
from session_cluster.shared.visits.clients import lb_client
from session_cluster.shared.visits.visitor import Visitor
from session_cluster.shared.visits.walk import StepFailedError
from tests.lab.agreement import assert_runs_agree
from tests.lab.regulars import PATIENCE_SECONDS

VISITORS = 40
CUT_OFF = "cut off after a good status"


@dataclass
class Noted:
    # When each request that failed has ended, and each that had to wait for a restart.
    errors: list = field(default_factory=list)
    waits: list = field(default_factory=list)
    # What went wrong each time: a status, CUT_OFF, or the error of a request without a response.
    faults: list = field(default_factory=list)
    # Each request's start, end and fault.
    times: list = field(default_factory=list)
    sessions_lost: int = 0

    @property
    def requests(self):
        return len(self.times)

    def __str__(self):
        first = min(self.errors, default=0)
        last = max(self.errors, default=0)
        held = max((each for each in self.waits if each > last > 0), default=last)
        return (
            f"{self.requests} requests, failed: {dict(Counter(self.faults))}, "
            f"{self.sessions_lost} sessions lost; after the first error, the last came at "
            f"{last - first:.1f} s, and the last held request ended at {held - first:.1f} s"
        )


def _fault_of(client, page):
    response = None
    try:
        with client.stream("GET", page) as response:
            response.read()
    except httpx.HTTPError as error:
        if response is None:
            return repr(error)
        if not response.is_server_error:
            return CUT_OFF
    return response.status_code if response.is_server_error else None


def _browse(visitor, pages, last_page, noted):
    """Request the next page. At `last_page`, the visitor comes back as a new one."""
    page = next(pages)
    if page == last_page:
        visitor.client.cookies.clear()
    began = monotonic()
    if fault := _fault_of(visitor.client, page):
        noted.faults.append(fault)
        noted.errors.append(monotonic())
    elif monotonic() - began > 3:
        noted.waits.append(monotonic())
    noted.times.append((began, monotonic(), fault))


@contextmanager
def browsing(target, pages, patience=PATIENCE_SECONDS, count=VISITORS):
    """Let visitors with a session, and as many new ones, request pages; then check the sessions."""
    settings, lb = target.cluster.settings, target.cluster.lb[0]
    sources, noted = cycle(target.visitor_addresses(lb)), Noted()
    clients = [
        lb_client(settings, target.visitors_address(lb), next(sources), patience)
        for _ in range(count)
    ]
    visitors = [Visitor(client, settings.journey, {}) for client in clients]
    for visitor in visitors:
        visitor.client.headers["Connection"] = "close"
    for visitor in visitors[::2]:
        visitor.arrive()
    with VisitorThreads() as threads:
        for number, visitor in enumerate(visitors):
            # In `sticky` without a handover, only new visitors meet a new release.
            last_page = pages[-1] if number % 2 else None
            # Spread the visitors over the pages, and over a second.
            own_pages = islice(cycle(pages), number // 2, None)
            browse = partial(_browse, visitor, own_pages, last_page, noted)
            threads.repeat(browse, pause=1, first_pause=number / VISITORS)
        yield noted
    for visitor in visitors[::2]:
        try:
            visitor.look()
        except StepFailedError:
            noted.sessions_lost += 1
    for client in clients:
        client.close()
    print(noted)
    assert_runs_agree(noted.times, [], noted.sessions_lost)
