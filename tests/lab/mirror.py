"""Visit the mirror, a third-party app that returns what it sees of a request."""

import json
from dataclasses import dataclass, replace

import httpx

from lab.engine import engine
from lab.lab import Lab
from lab.network import visitor_addresses
from lab.topology import Family
from roles.engine.member import url_address
from tests.lab.rig import Rig

JOURNEY = [
    {"get": "/"},
    {"post": "/", "form": {"text": "{unique}"}},
    {"get": "/", "shows": "{unique}", "attribute": "text"},
]
JAR = "tests/apps/mirror/target/mirror.jar"
MIRROR = ("app_name=mirror", f"app_jar={JAR}", f"journey={json.dumps(JOURNEY)}")
SECONDS = 20


@dataclass(frozen=True)
class Seen:
    """A request as the app sees it: the visitor's address, and the requested URL's parts."""

    address: str
    scheme: str
    host: str
    port: int


def read_seen(answer: httpx.Response) -> Seen:
    """Parse the app's description of a request."""
    assert answer.status_code == 200, answer.text
    seen = answer.json()
    return Seen(seen["address"], seen["scheme"], seen["host"], seen["port"])


def sources(rig: Rig, family: Family = "ipv4") -> list[str]:
    """Return addresses of this machine; with IPv4, each is in a separate network."""
    return visitor_addresses(engine().networks.get(rig.topology.name), family)


def client_from(rig: Rig, source: str) -> httpx.Client:
    """Return a client that connects to the load balancer from an address of this machine."""
    family: Family = "ipv6" if ":" in source else "ipv4"
    address = Lab(replace(rig.topology, family=family)).address("lb1")
    return httpx.Client(
        base_url=f"http://{url_address(address)}",
        transport=httpx.HTTPTransport(local_address=source),
        timeout=SECONDS,
    )
