"""Resolves the destination of an nginx proxy_pass, expanding `set` and `map` variables."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from roles.lb.syntax import Directive

URL = re.compile(r"(https?)://([^/$]+)(.*)", re.DOTALL)
VARIABLE = re.compile(r"\$\{(\w+)\}|\$(\w+)")
# The limit on expansions, because a variable's value may contain further variables.
MAX_EXPANSIONS = 5


@dataclass(frozen=True)
class ProxyTarget:
    """A parsed proxy_pass URL. `host` is ADDRESS:PORT or the name of an upstream.

    `rest` is the text after the host, such as "/shop/" or "$request_uri".
    """

    scheme: str
    host: str
    rest: str


def target_of(proxy_pass: Directive) -> ProxyTarget | None:
    """Return the destination of a proxy_pass.

    Variables with a constant value are expanded. Returns None if the host depends on the request,
    or if nginx would treat the expanded URL differently from the original URL.
    """
    url = proxy_pass.value
    for _ in range(MAX_EXPANSIONS):
        if (found := URL.fullmatch(url)) and not found[2].endswith((":", ".", "-", "_")):
            target = ProxyTarget(*found.groups())
            # Reject a variable host with a fixed path, because expanding the variable would change
            # what the app receives. For http://$backend/shop/, nginx replaces the whole request
            # path with /shop/. For http://app/shop/, nginx replaces only the location's prefix.
            has_fixed_path = url != proxy_pass.value and target.rest and "$" not in target.rest
            return None if has_fixed_path else target
        url = VARIABLE.sub(lambda name: _constant(proxy_pass, name), url, count=1)
    return None


def _definitions(proxy_pass: Directive, name: str) -> list[Directive]:
    *_, top = proxy_pass.outward()
    server = proxy_pass.around("server") or top
    sets = [each for each in server.below("set") if each.value == f"${name}"]
    return [*sets, *(each for each in top.named("map") if each.values[1:] == [f"${name}"])]


def _constant(proxy_pass: Directive, variable: re.Match[str]) -> str:
    """Return a variable's value if it is constant at this proxy_pass, or else "$name" unchanged."""
    definitions = _definitions(proxy_pass, variable[1] or variable[2])
    if any(each.name == "map" or each.around("if") for each in definitions):
        return variable[0]
    applying = (block for block in proxy_pass.outward() if block.name in ("location", "server"))
    for block in applying:
        if assignments := [each for each in definitions if each.parent is block]:
            return assignments[-1].values[-1]
    return variable[0]


def possible_urls(proxy_pass: Directive, url: str = "", depth: int = 0) -> Iterator[str]:
    """Yield the URL of a proxy_pass, and every URL that it may expand to.

    Variables are expanded from left to right, with each value that a `set` or `map` can assign.
    Partly expanded URLs are yielded too.
    """
    url = url or proxy_pass.value
    yield url
    if depth < MAX_EXPANSIONS and (variable := VARIABLE.search(url)):
        for each in _definitions(proxy_pass, variable[1] or variable[2]):
            for entry in each.children or [each]:
                filled = url[: variable.start()] + "".join(entry.words[-1:]) + url[variable.end() :]
                yield from possible_urls(proxy_pass, filled, depth + 1) if filled else ()
