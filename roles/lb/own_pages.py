"""Shows the operator's `error_page` if the app doesn't answer.

To the operator's block, the kit's page would be a response like any other. So the kit's block
redirects to a named location there, which has those pages and fails with the same status.
"""

from collections.abc import Collection, Mapping
from dataclasses import dataclass

from roles.lb.own_site import OwnSite, Pass
from roles.lb.settings import LbSettings
from roles.lb.syntax import Directive
from roles.lb.upstream import variable_name

# nginx's statuses for an app that doesn't answer.
UNANSWERED = ("502", "504")


@dataclass(frozen=True)
class OwnPages:
    """The `statuses` that may get such a location, and each server's sets of pages, numbered."""

    variable: str
    statuses: Collection[str]
    numbers: Mapping[Directive, Mapping[tuple[Directive, ...], int]]

    def _names(self, pages: tuple[Directive, ...], number: int) -> dict[str, str]:
        handled = {status for page in pages for status in page.values[:-1]}
        return {s: f"@{self.variable}_{s}_{number}" for s in self.statuses if s in handled}

    def of_location(self, each: Pass) -> dict[str, str]:
        """Return the named location for each status that has a page."""
        pages = tuple(each.location.inherited("error_page"))
        return self._names(pages, self.numbers[each.server][pages])

    def of_server(self, server: Directive) -> list[tuple[str, str, list[str]]]:
        """Return each named location, with its status and its `error_page` directives."""
        return [
            (name, status, [page.written for page in pages])
            for pages, number in self.numbers.get(server, {}).items()
            for status, name in self._names(pages, number).items()
        ]


def own_pages(own: OwnSite, settings: LbSettings) -> OwnPages:
    numbers: dict[Directive, dict[tuple[Directive, ...], int]] = {}
    for each in own.passes:
        of_server = numbers.setdefault(each.server, {})
        of_server.setdefault(tuple(each.location.inherited("error_page")), len(of_server))
    statuses = () if "502" in settings.error_pages else UNANSWERED
    return OwnPages(variable_name(settings), statuses, numbers)
