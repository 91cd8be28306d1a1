"""Sends test requests to nginx, without DNS lookups and without following redirects."""

import re
from collections.abc import Iterator, Sequence
from typing import Any, NamedTuple

from roles.agent.machine.commands import Commands
from roles.agent.machine.machine import Machine
from roles.agent.machine.network import NO_SESSION, ProbeResponse, probe

DEFAULT_PORTS = {"http": 80, "https": 443}
AS_BROWSER = ("--header", "Accept: text/html,*/*;q=0.8")


class Entrance(NamedTuple):
    """Where to reach the site: a host name, and nginx's address (IPv6 in brackets) and port."""

    host: str
    address: str
    port: int
    has_tls: bool = False
    has_proxy_protocol: bool = False

    @property
    def origin(self) -> str:
        scheme = "https" if self.has_tls else "http"
        port = "" if self.port == DEFAULT_PORTS[scheme] else f":{self.port}"
        return f"{scheme}://{self.host}{port}"


class ProbeRequest(NamedTuple):
    """A test request without cookies.

    By default, the request is marked as an XMLHttpRequest, so that Spring Security creates no
    session. With `as_browser`, the request asks for HTML instead, so a protected page may redirect
    to the login page.
    """

    entrance: Entrance
    path: str
    method: str = "GET"
    as_browser: bool = False
    # Seconds to wait before sending the request, to avoid a rate limit.
    pause: float = 0

    @property
    def url(self) -> str:
        return self.entrance.origin + self.path


class ProbeTimeouts(NamedTuple):
    """The timeout of each request, and the total time after which no more requests are sent."""

    request_seconds: int
    round_seconds: int


def request_from(fields: Sequence[Any]) -> ProbeRequest:
    """Rebuild a request from its JSON array."""
    entrance, *others = fields
    return ProbeRequest(Entrance(*entrance), *others)


def responses(
    machine: Machine, requests: Sequence[ProbeRequest], patience: ProbeTimeouts
) -> Iterator[tuple[int, ProbeResponse]]:
    """Send the requests in order, and yield (index in `requests`, response) for each.

    No more requests are sent after `round_seconds`. A request is skipped if its target IP address
    doesn't belong to this host.
    """
    end = machine.clock.now() + patience.round_seconds
    addresses = {each.entrance.address for each in requests}
    local_addresses = {address for address in addresses if _is_own(machine.commands, address)}
    for number, request in enumerate(requests):
        if request.entrance.address not in local_addresses:
            continue
        if machine.clock.now() + request.pause >= end:
            return
        machine.clock.sleep(request.pause)
        yield number, send(machine.commands, request, patience.request_seconds)


def _is_own(commands: Commands, address: str) -> bool:
    if re.fullmatch(r"127(\.\d+){3}", address):
        return True
    assigned = re.findall(r" inet6? ([^/ ]+)", commands.output("ip", "-o", "address"))
    return address.strip("[]") in assigned


def send(commands: Commands, request: ProbeRequest, seconds: int, *options: str) -> ProbeResponse:
    return probe(commands, request.url, seconds, *curl_options(request), *options)


def curl_options(request: ProbeRequest) -> list[str]:
    entrance = request.entrance
    return [
        *(AS_BROWSER if request.as_browser else NO_SESSION),
        *(["--haproxy-protocol"] if entrance.has_proxy_protocol else []),
        *("--connect-to", f"::{entrance.address}:{entrance.port}"),
        *("--request", request.method),
    ]
