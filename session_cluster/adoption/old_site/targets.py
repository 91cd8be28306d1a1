"""Reads where a proxy_pass leads, also through variables."""

import re
from collections.abc import Iterator
from dataclasses import dataclass

from roles.lb.syntax import Directive

URL = re.compile(r"(https?)://([^/$]+)(.*)", re.DOTALL)
VARIABLE = re.compile(r"\$\{(\w+)\}|\$(\w+)")
# A variable's value may have further variables.
DEEPEST_VARIABLE = 5


@dataclass(frozen=True)
class Destination:
    """`host` is an address with its port, or an upstream; `rest` follows it in the URL."""

    scheme: str
    host: str
    rest: str


def target_of(proxy_pass: Directive) -> Destination | None:
    """Return None if it depends on the request, or can't be written without its variables."""
    url = proxy_pass.value
    for _ in range(DEEPEST_VARIABLE):
        if (found := URL.fullmatch(url)) and not found[2].endswith((":", ".", "-", "_")):
            target = Destination(*found.groups())
            # With a variable, nginx sends a path as it is, instead of replacing the location's.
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
    """Return the only value that a variable can have there, or else the variable."""
    definitions = _definitions(proxy_pass, variable[1] or variable[2])
    if any(each.name == "map" or each.around("if") for each in definitions):
        return variable[0]
    applying = (block for block in proxy_pass.outward() if block.name in ("location", "server"))
    for block in applying:
        if own := [each for each in definitions if each.parent is block]:
            return own[-1].values[-1]
    return variable[0]


def possible_urls(proxy_pass: Directive, url: str = "", depth: int = 0) -> Iterator[str]:
    """Yield the URL with each value that `set` or `map` gives its first variables."""
    url = url or proxy_pass.value
    yield url
    if depth < DEEPEST_VARIABLE and (variable := VARIABLE.search(url)):
        for each in _definitions(proxy_pass, variable[1] or variable[2]):
            for entry in each.children or [each]:
                filled = url[: variable.start()] + "".join(entry.words[-1:]) + url[variable.end() :]
                yield from possible_urls(proxy_pass, filled, depth + 1) if filled else ()
