"""Runs a load balancer's health checks, by requesting the site through the local nginx."""

from collections.abc import Iterator
from typing import NamedTuple

from roles.agent.access_log.requests import HEALTH_CHECK
from roles.agent.entrance.requests import Entrance, ProbeRequest, ProbeTimeouts, responses, send
from roles.agent.entrance.start_pages import (
    RECORD,
    IgnoredStatuses,
    has_failed,
    recorded_pages,
    shown,
)
from roles.agent.health.symptoms import NOT_SERVING, Symptom, Symptoms, shown_status
from roles.agent.machine.machine import Machine
from roles.agent.machine.network import TIMED_OUT

HEALTH_TIMEOUTS = ProbeTimeouts(request_seconds=4, round_seconds=4)
REJECTED = (
    f"{NOT_SERVING}, and its configuration is invalid: `nginx -t` shows the error, and a deploy "
    "rewrites the kit's files"
)


class LbHealthInputs(NamedTuple):
    """Where the site's files are on a load balancer, and which pages may return 4xx.

    `site_file` is the site's nginx file, and `site_link` is the symlink that enables it. `state` is
    the kit's state folder. `removed_pages` has one URL path pattern per line, for the pages that
    the operator has removed on purpose.
    """

    site_file: str
    site_link: str
    state: str
    removed_pages: str


class HealthPage(NamedTuple):
    """The page that the health probe requests, with nginx's host name, port and protocol."""

    site_host: str
    visitor_port: int
    has_tls: bool
    has_proxy_protocol: bool
    health_page: str


def main(machine: Machine, site: LbHealthInputs, page: HealthPage) -> Symptoms:
    is_enabled = machine.files.exists(site.site_link)
    if not is_enabled or not machine.systemd.is_active("nginx"):
        is_rejected = is_enabled and not machine.commands.succeeds("nginx", "-t")
        return _outage(REJECTED if is_rejected else NOT_SERVING)
    in_maintenance = "\n# Maintenance: on" in f"\n{machine.files.text(site.site_file)}"
    if status := _failed_status(machine, page, in_maintenance):
        return _outage(f"a request through nginx gets {status}")
    return Symptoms(tuple(_failing_start_pages(machine, site, in_maintenance)))


def _outage(sentence: str) -> Symptoms:
    return Symptoms((Symptom("lb", is_down=True, sentence=sentence),))


def _failed_status(machine: Machine, page: HealthPage, in_maintenance: bool) -> str:
    """Request the health page, with one retry, and return "" on success.

    If both attempts fail, return the last HTTP status, or "no answer".
    """
    entrance = Entrance(
        page.site_host, "127.0.0.1", page.visitor_port, page.has_tls, page.has_proxy_protocol
    )
    # Send a fixed request ID, so that the kit can skip health checks when it analyses the access
    # log. A dedicated log field wouldn't work, because nginx may still use the log format of a
    # previous kit version.
    mark = ("--header", f"X-Request-ID: {HEALTH_CHECK.decode()}")
    for _ in range(2):
        response = send(
            machine.commands,
            ProbeRequest(entrance, page.health_page),
            HEALTH_TIMEOUTS.request_seconds,
            *mark,
        )
        if response.is_from_app or (in_maintenance and response.status == 503):
            return ""
    # The requests also fail if curl is missing, as it may be on a host set up by a previous kit
    # version. Don't report the site as down in that case.
    if not machine.commands.succeeds("curl", "--version"):
        return ""
    return shown_status(response.status if response.status > TIMED_OUT else 0)


def _failing_start_pages(
    machine: Machine, site: LbHealthInputs, in_maintenance: bool
) -> Iterator[Symptom]:
    """Yield a symptom for each start page that worked after a deploy, but now fails twice.

    Start pages are the URLs, such as /, whose HTTP statuses each deploy records.
    """
    pages = recorded_pages(machine.files.text(f"{site.state}/{RECORD}"))
    ignored = IgnoredStatuses(in_maintenance, site.removed_pages.splitlines())
    for _ in range(2):
        found = responses(machine, [page.request for page in pages], HEALTH_TIMEOUTS)
        failed = [
            (pages[number], response)
            for number, response in found
            # Ignore timeouts. The deploy recorded the page's status with a longer timeout than this
            # check uses, so the page may always have been this slow.
            if response.status != TIMED_OUT and has_failed(pages[number], response, ignored)
        ]
        pages = [page for page, _ in failed]
    for page, response in failed:
        sentence = f"the start page {page.request.url} gets {shown(page.request, response)}"
        yield Symptom("lb", is_down=page.name == "/", sentence=sentence)
