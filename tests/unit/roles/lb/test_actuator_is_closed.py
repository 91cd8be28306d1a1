"""nginx keeps visitors away from Actuator, however they write its path."""

from collections.abc import Iterator
from contextlib import closing
from http.client import HTTPConnection
from pathlib import Path

import pytest

from tests.unit.doubles.answering_app import answering
from tests.unit.doubles.lb import SERVERS, lb_settings, nginx, site_text, upstream_text
from tests.unit.doubles.loopback_nginx import running_nginx, unused_port

BLOCKED_SUFFIXES = [
    *("", "/", "/env", ";a=b/env", ";/env", "/env;x", "%2fenv", "/%65nv"),
    *("/health/readiness", "/info/", "/info/x", "/info;x", "/infos", "/info%0a", "/x/info"),
]


@pytest.fixture(params=[["/actuator"], ["/actuator", "/shop/man.age"], []])
def actuators(request: pytest.FixtureRequest) -> list[str]:
    """Return Actuator's paths on the port of the site."""
    found: list[str] = request.param
    return found


@pytest.fixture
def visitor(actuators: list[str], tmp_path: Path) -> Iterator[HTTPConnection]:
    """Yield a connection to nginx; the app behind it answers every request with 200."""
    port = unused_port()
    settings = lb_settings(http_port=port, public_endpoints=["info"])
    site = site_text(settings, nginx(ipv6=False), False, actuators)
    with answering(200) as app:
        upstream = upstream_text(servers=dict.fromkeys(SERVERS, f"127.0.0.1:{app.server_port}"))
        connection = HTTPConnection("127.0.0.1", port, timeout=20)
        with running_nginx(tmp_path, upstream, site), closing(connection):
            yield connection


def status(visitor: HTTPConnection, path: str) -> int:
    visitor.request("GET", path)
    with visitor.getresponse() as response:
        response.read()
    return response.status


def spellings(base: str) -> list[str]:
    paths = [base + suffix for suffix in BLOCKED_SUFFIXES]
    # If nginx passed these on, Tomcat would treat them like the plain path.
    paths += [f"/;x{base}/env", f"/x/..;{base}/env", f"/x/..;a=b{base}/env", f"/x/.;{base}/env"]
    paths += [base.replace("/", "//") + "/env", base.replace("/man", ";x/man") + "/env"]
    # nginx resolves these to other paths, but passes them on as they are.
    up = "%2f.." * 2
    paths += [f"{base}/env;{up}%2fx", f"{base};%2F%2e%2E%2Fx/env", f"{base}/env;%2f..%2finfo"]
    paths += [f"{base}/health/../../x", f"/;%2fx{base}/env", f"/x#/..{base}/env"]
    paths += [f"/x\\..{base}/env", base.replace("a", "%61") + ";%2f..%2fx/env"]
    return [*paths, base.replace("a", "%61") + "/env", f"/x/..{base}/env"]


def test_actuator_is_blocked_in_every_spelling_of_its_path(
    visitor: HTTPConnection, actuators: list[str]
) -> None:
    paths = [path for base in actuators for path in spellings(base)]
    assert {path: status(visitor, path) for path in paths} == dict.fromkeys(paths, 404)


def test_similar_paths_reach_the_app(visitor: HTTPConnection, actuators: list[str]) -> None:
    paths = [
        "/",
        "/image",
        "/image;jsessionid=1",
        "/a;b/c",
        "/shop/manXage",
        "/a?b=/actuator/env;x",
        "/a;b=c%2fd/../e?f=actuator",
        "/files/spring%2factuator",
        "/docs/actuator?next=/../a;%2f",
        "/docs/actuator...html",
    ]
    for base in actuators:
        paths += [f"{base}s", f"{base}s/env", f"{base}-x", f"/x{base}/env", f"{base}/info"]
    if not actuators:
        paths += ["/actuator/env"]
    assert {path: status(visitor, path) for path in paths} == dict.fromkeys(paths, 200)
