"""Deploy and visit the mirror, a third-party app that returns what it sees of a request."""

from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, replace
from pathlib import Path
from socket import create_connection

import httpx

from lab.commands import LAB_INVENTORY
from lab.engine import engine
from lab.lab import Lab
from lab.network import visitor_addresses
from lab.topology import Family
from roles.engine.member import url_address
from session_cluster.shared.cluster.settings import Settings
from session_cluster.shared.visits.clients import lb_client, trusting
from session_cluster.shared.visits.site import site_url
from tests.lab.rig import Rig
from tests.lab.stranger import Stranger, Written, journey, stranger
from tests.lab.web_socket import WebSocket, web_socket

JOURNEY: Written = [
    {"get": "/"},
    {"post": "/", "form": {"text": "{unique}"}},
    {"get": "/", "shows": "{unique}", "attribute": "text"},
]
JAR = "tests/apps/mirror/target/mirror.jar"
MIRROR = (
    "app_name=mirror",
    f"app_jar={JAR}",
    "session_namespace=mirror",
    "app_port=9092",
    "http_port=8092",
    "https_port=8492",
    journey(JOURNEY),
)
# The settings for HTTPS.
TLS = ("tls=self_signed", 'server_names=["mirror.example"]')
SERVERS = ("app1", "app2")
SECONDS = 20
# Long enough for many requests to overlap, even on a busy machine.
TOGETHER_SECONDS = 2

Headers = Mapping[str, str]


@dataclass(frozen=True)
class Seen:
    """A request as the app sees it: the visitor's address, and the requested URL's parts."""

    address: str
    scheme: str
    host: str
    port: int


@dataclass(frozen=True)
class Mirror:
    """The deployed app, at one load balancer and at its address of one family."""

    app: Stranger
    lb: str
    family: Family = "ipv4"

    @property
    def rig(self) -> Rig:
        """Return the lab that the app runs in."""
        return self.app.rig

    @property
    def doors(self) -> list["Mirror"]:
        """Return the same app at each load balancer."""
        return [replace(self, lb=lb) for lb in self.rig.members("lb")]

    @property
    def settings(self) -> Settings:
        """Return the app's settings."""
        return self.app.target.cluster.settings

    @property
    def port(self) -> int:
        """Return the port for visitors."""
        return self.settings.visitor_port

    @property
    def sources(self) -> list[str]:
        """Return addresses of this machine; with IPv4, each is in a separate network."""
        return sources(self.rig, self.family)

    @property
    def address(self) -> str:
        """Return the load balancer's address."""
        return Lab(replace(self.rig.topology, family=self.family)).address(self.lb)

    @contextmanager
    def deployed_with(self, *data: str) -> Iterator[None]:
        """Deploy the app with further settings, and again without them at the end."""
        try:
            self.app.deploy_well(*data)
            yield
        finally:
            self.app.deploy_well()

    @property
    def certificate(self) -> bytes | None:
        """Return the load balancer's certificate; None without TLS."""
        target = self.app.target
        return target.certificate(next(lb for lb in target.cluster.lb if lb.name == self.lb))

    def client(self, source: str | None = None) -> httpx.Client:
        """Return a client that connects from an address of this machine."""
        host = url_address(self.address)
        return lb_client(self.settings, host, source, SECONDS, self.certificate)

    @contextmanager
    def socket(self, path: str) -> Iterator[WebSocket]:
        """Open a WebSocket that sends nothing by itself, not even pings."""
        settings, tls = self.settings, self.settings.uses_tls
        url = site_url(settings, url_address(self.address)).replace("http", "ws", 1) + path
        connection = create_connection((self.address, self.port), SECONDS)
        with web_socket(url, connection, trusting(self.certificate) if tls else None) as socket:
            yield socket

    def get(self, path: str, source: str, headers: Headers | None = None) -> httpx.Response:
        """Return the response to a single request."""
        with self.client(source) as client:
            return client.get(path, headers=headers)

    def seen(self, source: str, headers: Headers | None = None) -> Seen:
        """Return what the app sees of a single request."""
        return read_seen(self.get("/seen", source, headers))

    def server(self, source: str, headers: Headers | None = None) -> str:
        """Return the app server that answers a single request."""
        return str(self.get("/seen", source, headers).json()["server"])

    def at_once(
        self, source: str, headers: Sequence[Headers], method: str = "GET"
    ) -> list[httpx.Response]:
        """Send a request with each of these headers at the same time; return the responses."""

        def request(each: Headers) -> httpx.Response:
            return client.request(method, f"/slow?seconds={TOGETHER_SECONDS}", headers=each)

        with self.client(source) as client, ThreadPoolExecutor(len(headers)) as pool:
            return list(pool.map(request, headers))


def read_seen(answer: httpx.Response) -> Seen:
    """Parse the app's description of a request."""
    assert answer.status_code == 200, answer.text
    seen = answer.json()
    return Seen(seen["address"], seen["scheme"], seen["host"], seen["port"])


def sources(rig: Rig, family: Family = "ipv4") -> list[str]:
    """Return addresses of this machine; with IPv4, each is in a separate network."""
    return visitor_addresses(engine().networks.get(rig.topology.name), family)


@contextmanager
def mirror(rig: Rig, *data: str, inventory: Path = LAB_INVENTORY) -> Iterator[Mirror]:
    """Deploy the mirror with further settings, and remove it from the hosts at the end.

    Requests go to the last load balancer.
    """
    settings = (*MIRROR, *data)
    with stranger(rig, "mirror", settings, lambda title, traffic: None, inventory=inventory) as app:
        app.deploy_well()
        yield Mirror(app, rig.members("lb")[-1])
