"""Finds the backends of an nginx location, and chooses harmless requests for testing it."""

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property
from urllib.parse import quote

from roles.agent.machine.network import NO_RESPONSE
from roles.lb.own_routes import kind_of, matches_pattern
from roles.lb.syntax import Directive
from session_cluster.rollout.proof.entrances import MADE_UP

# Directives that run a program or mirror the request. In a location with such a directive, any
# request may have side effects.
RUNS_SOMETHING = re.compile(
    r"(fastcgi|uwsgi|scgi|grpc|memcached)_pass|content_by_lua\w*|js_content|perl|mirror"
)
ON_THIS_HOST = re.compile(r"unix:.*|(127\.[\d.]+|localhost|\[::1\]|0\.0\.0\.0)(:\d+)?")
# Patterns for turning a location's regex into an example path. INNERMOST_GROUP matches a group such
# as (png|jpg), and captures the first alternative. ANY_TEXT matches a wildcard such as .*
INNERMOST_GROUP = re.compile(r"(?<!\\)\((?:\?:|\?P?<\w+>)?([^()|]*)[^()]*\)")
ANY_TEXT = re.compile(r"(?:(?<!\\)\.|\\w|\[[^]]*\])[*+]")
RATE = re.compile(r"rate=([1-9]\d{0,8})r/([sm])")
# The special status that makes nginx close the connection without sending a response.
CLOSE_CONNECTION_STATUS = 444


def harmless_requests(location: Directive) -> list[tuple[str, str]]:
    """Return the (method, path) pairs that test a location without side effects.

    A GET of a real path could trigger an action in a backend, so the usual method is OPTIONS. GET
    is safe in two cases. The first is a made-up path, which the backend doesn't know. The second is
    an exact-match location (`location = /path`) that nginx serves without a backend.
    """
    modifier, text = kind_of(location)
    path = _example(text) if modifier.startswith("~") else text
    if not path.startswith("/"):
        return []
    is_proxied = bool(location.named("proxy_pass"))
    if modifier == "=":
        is_served_by_nginx = not is_proxied and not location.named("rewrite", "try_files")
        return [("GET" if is_served_by_nginx else "OPTIONS", _encoded(path))]
    made_up = path if MADE_UP in path else f"{path.removesuffix('/')}/{MADE_UP}"
    if modifier.startswith("~") and not matches_pattern(location, path):
        return []
    # A `rewrite` to a fixed target (one without variables) could send even the made-up path to a
    # real endpoint of the backend. A GET could then have side effects, so use only OPTIONS.
    has_fixed_rewrite = is_proxied and any(
        "$" not in "".join(r.values[1:]) for r in location.named("rewrite")
    )
    if has_fixed_rewrite or (modifier.startswith("~") and not matches_pattern(location, made_up)):
        return [("OPTIONS", _encoded(path))]
    return [("GET", _encoded(made_up)), ("OPTIONS", _encoded(path))]


def _encoded(path: str) -> str:
    return quote(path, safe="/:@!$&'()*+,;=", errors="replace")


def _example(pattern: str) -> str:
    """Guess a path that matches a location's regex, such as /api/v1 for ^/api/(v1|v2)$.

    The guess may be wrong for a complex regex, so the caller must verify it.
    """
    text = pattern
    while INNERMOST_GROUP.search(text):
        text = INNERMOST_GROUP.sub(r"\1", text)
    text = ANY_TEXT.sub(MADE_UP, text.partition("|")[0]).replace(r"\d", "0")
    text = re.sub(r"[\\^$?+*]", "", text)
    if text.startswith("/"):
        return text
    return f"/{text}" if text.startswith(MADE_UP) else f"/{MADE_UP}{text}"


@dataclass(frozen=True)
class RateLimit:
    """A limit_req: the minimum seconds between requests, and the status of a rejection."""

    interval: float
    status: int


@dataclass(frozen=True)
class NginxConfiguration:
    """The content of nginx's http block."""

    http: Directive

    @cached_property
    def _upstreams(self) -> Mapping[str, list[str]]:
        upstreams = self.http.named("upstream")
        return {each.value: [server.value for server in each.named("server")] for each in upstreams}

    @cached_property
    def _intervals(self) -> Mapping[str, float]:
        return {
            _zone(each): {"s": 1, "m": 60}[rate[2]] / int(rate[1])
            for each in self.http.named("limit_req_zone")
            if (rate := RATE.search(" ".join(each.values)))
        }

    def backends(self, block: Directive) -> list[str]:
        """Return the addresses, or names, to which a location passes its requests."""
        urls = (each.value for each in _handlers(block) if each.name == "proxy_pass")
        hosts = (re.sub(r"^https?://|(?<=[\w\]])[/$].*", "", url) for url in urls)
        return [address for host in hosts for address in self._upstreams.get(host, [host])]

    def leaves_the_site(self, block: Directive, known: Collection[str]) -> bool:
        """Return whether requests may run a program, or reach a machine that is not `known`."""
        if any(RUNS_SOMETHING.fullmatch(each.name) for each in _handlers(block)):
            return True
        return not all(
            ON_THIS_HOST.fullmatch(each) or re.sub(r":\d+$", "", each) in known
            for each in self.backends(block)
        )

    def rate_limit(self, block: Directive) -> RateLimit:
        zones = map(_zone, block.inherited("limit_req"))
        interval = max((self._intervals.get(zone, 0) for zone in zones), default=0)
        statuses = (each.value for each in block.inherited("limit_req_status"))
        status = next((int(each) for each in statuses if each.isdecimal()), 503)
        return RateLimit(interval, NO_RESPONSE if status == CLOSE_CONNECTION_STATUS else status)


def _zone(directive: Directive) -> str:
    return next((each.partition(":")[0] for each in directive.values if "zone=" in each), "")


def _handlers(block: Directive) -> Iterator[Directive]:
    """Yield the directives that may handle a request to `block`.

    The result covers the block itself, the `if` blocks inside it, and any named location (@name) to
    which its try_files falls back.
    """
    server = block.around("server")
    names = {each.values[-1] for each in block.named("try_files") if each.values}
    named = [e for e in server.named("location") if e.value in names] if server and names else []
    for each in (block, *block.named("if"), *(e for e in named if e.value.startswith("@"))):
        yield from each.children
