"""Prints a symptom for each start page that has worked after a deploy, and fails twice now."""

from typing import NamedTuple

from roles.agent.entrance.requests import TIMED_OUT, Patience, responses
from roles.agent.entrance.start_pages import RECORD, Excuses, has_failed, recorded_pages, shown
from roles.agent.machine.machine import Machine

PATIENCE = Patience(request_seconds=4, round_seconds=4)


class SiteFiles(NamedTuple):
    """An app's files on a load balancer."""

    site_file: str
    state: str
    removed_pages: str


def main(machine: Machine, site: SiteFiles) -> None:
    pages = recorded_pages(machine.files.text(f"{site.state}/{RECORD}"))
    in_maintenance = "\n# Maintenance: on" in f"\n{machine.files.text(site.site_file)}"
    excuses = Excuses(in_maintenance, site.removed_pages.splitlines())
    for _ in range(2):
        found = responses(machine, [page.request for page in pages], PATIENCE)
        failed = [
            (pages[number], response)
            for number, response in found
            # A deploy waits longer, so the page may always have been this slow.
            if response.status != TIMED_OUT and has_failed(pages[number], response, excuses)
        ]
        pages = [page for page, _ in failed]
    for page, response in failed:
        degree = "down" if page.name == "/" else "degraded"
        result = shown(page.request, response)
        machine.say(f"symptom {degree} lb start_page {page.request.url} {result}")
