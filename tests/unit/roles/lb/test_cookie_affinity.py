"""`sticky_by = "cookie"`: visitors keep their server, even if their address changes."""

from collections import Counter
from collections.abc import Iterable
from contextlib import contextmanager
from http.cookies import SimpleCookie
from pathlib import Path

import pytest

from roles.lb.backends import Backend
from roles.lb.upstream import ProxiedApp, render_upstream
from roles.profile import Profile
from tests.unit.doubles import loopback_site
from tests.unit.doubles.loopback_nginx import reload_nginx
from tests.unit.doubles.loopback_site import Edge, edge

COOKIE = "image_studio_server"
VISITORS = 40
# ip_hash does not distribute so few visitors from different networks exactly evenly.
ALMOST_EVEN = 0.98


@contextmanager
def visitor(site, **options):
    """Provide a visitor of an app whose session IDs name no slot."""
    with loopback_site.visitor(site, **options) as client:
        client.headers["X-Set-Cookie"] = "own=1"
        yield client


def jain(counts: Iterable[int]) -> float:
    """Return Jain's fairness index: 1 if all have the same, 1/n if one has everything."""
    counts = list(counts)
    return sum(counts) ** 2 / (len(counts) * sum(count**2 for count in counts))


def count_visitors(site: Edge, sources: Iterable[str]) -> Counter[str]:
    """Send a visitor from each source, and count the visitors of each server."""
    found = Counter(dict.fromkeys((app.name for app in site.apps), 0))
    for source in sources:
        with visitor(site, source=source) as client:
            servers = {client.get("/").json()["server"] for _ in range(4)}
            assert len(servers) == 1, "a visitor was sent to another server"
            found.update(servers)
    return found


NEIGHBOURING_NETWORKS = [f"127.0.{number}.1" for number in range(VISITORS)]
DIFFERENT_NETWORKS = [
    f"127.{number * 37 % 251}.{number * 91 % 253}.1" for number in range(1, VISITORS + 1)
]


@pytest.mark.thorough
@pytest.mark.parametrize(
    ("sources", "by_address"),
    [
        (["127.0.0.9"] * VISITORS, 0.5),
        (NEIGHBOURING_NETWORKS, 1.0),
        (DIFFERENT_NETWORKS, ALMOST_EVEN),
    ],
    ids=["one address", "neighbouring networks", "different networks"],
)
def test_cookie_distributes_visitors_evenly_from_any_network(
    tmp_path: Path, sources: list[str], by_address: float
) -> None:
    fairness = {}
    for balancing in ("ip_hash", "cookie"):
        with edge(tmp_path / balancing, balancing=balancing) as site:
            fairness[balancing] = round(jain(count_visitors(site, sources).values()), 2)
    assert fairness == {"ip_hash": by_address, "cookie": 1.0}


def test_cookie_is_http_only_and_set_once(tmp_path: Path) -> None:
    with edge(tmp_path, balancing="cookie") as site, visitor(site) as client:
        first, second = client.get("/"), client.get("/")
    cookie = SimpleCookie(first.headers.get_list("Set-Cookie")[-1])[COOKIE]
    assert (cookie["path"], cookie["samesite"], cookie["httponly"]) == ("/", "", True)
    assert not cookie["secure"]
    assert "127.0.0" not in cookie.value and "app" not in cookie.value
    assert COOKIE not in second.cookies


def test_cookie_is_secure_behind_https_proxy(tmp_path: Path) -> None:
    trusted = ["127.0.0.0/8"]
    with (
        edge(tmp_path, balancing="cookie", trusted_proxies=trusted) as site,
        visitor(site) as client,
    ):
        response = client.get("/", headers={"X-Forwarded-Proto": "https"})
    assert SimpleCookie(response.headers.get_list("Set-Cookie")[-1])[COOKIE]["secure"]


def test_visitor_keeps_server_if_address_changes(tmp_path: Path) -> None:
    with edge(tmp_path, balancing="cookie") as site:
        with visitor(site) as client:
            server, cookies = client.get("/").json()["server"], client.cookies
        for number in range(8):
            with visitor(site, source=f"127.1.{number}.1", cookies=cookies) as client:
                assert client.get("/").json()["server"] == server


@pytest.mark.parametrize("failure", ["is marked down", "is stopped"])
def test_visitors_of_unavailable_server_move_to_the_other(tmp_path: Path, failure: str) -> None:
    jars = []
    with edge(tmp_path, balancing="cookie") as site:
        for _ in range(8):
            with visitor(site) as client:
                jars.append((client.get("/").json()["server"], client.cookies))
        if failure == "is stopped":
            site.stop(0)
        else:
            site.mark_down("app1")
        for _, cookies in jars:
            with visitor(site, cookies=cookies) as client:
                assert client.get("/").json()["server"] == "app2"
                new_cookie = client.get("/").cookies.get(COOKIE)
                assert new_cookie is None, "an earlier response has already set it"
        assert {server for server, _ in jars} == {"app1", "app2"}


@pytest.mark.thorough
def test_visitors_keep_server_after_change_from_ip_hash(tmp_path: Path) -> None:
    sources = [f"127.0.{number}.1" for number in range(16)]
    servers = {}
    for balancing in ("ip_hash", "cookie"):
        with edge(tmp_path / balancing, balancing=balancing) as site:
            for source in sources:
                cookies = {"a": "b", "JSESSIONID": "made before"}
                with visitor(site, source=source, cookies=cookies) as client:
                    found = {client.get("/").json()["server"] for _ in range(4)}
                servers[source, balancing] = found
    assert all(servers[source, "ip_hash"] == servers[source, "cookie"] for source in sources)
    assert len({server for found in servers.values() for server in found}) == 2


@pytest.mark.parametrize("value", ["", "nonsense", "image-studio-once", "997c7ba"])
def test_cookie_that_names_no_server_is_replaced(tmp_path: Path, value: str) -> None:
    with (
        edge(tmp_path, balancing="cookie") as site,
        visitor(site, cookies={COOKIE: value}) as client,
    ):
        response = client.get("/")
    assert response.status_code == 200 and COOKIE in response.headers["Set-Cookie"]


def test_cookie_comes_with_the_session_and_has_its_attributes(tmp_path):
    session = {"X-Set-Cookie": "JSESSIONID=1; Max-Age=600; Secure; SameSite=None"}
    with edge(tmp_path, balancing="cookie") as site, loopback_site.visitor(site) as client:
        assert "Set-Cookie" not in client.get("/").headers
        response = client.get("/status/401", headers=session)
    cookie = SimpleCookie(response.headers.get_list("Set-Cookie")[-1])[COOKIE]
    assert (cookie["samesite"], cookie["max-age"], cookie["secure"]) == ("None", "600", True)


def affinity_cookie(site, cookies, **headers):
    """Return the affinity cookie of a response in which the app sets these."""
    asked = [*headers.items(), *(("X-Set-Cookie", each) for each in cookies)]
    with loopback_site.visitor(site) as client:
        response = client.get("/", headers=asked)
    return SimpleCookie(response.headers.get_list("Set-Cookie")[-1])[COOKIE]


EXPIRES = "Expires=Thu, 01 Jan 2099 00:00:00 GMT"


@pytest.mark.parametrize(
    ("cookies", "attributes"),
    [
        (["JSESSIONID=1; Path=/", "other=; Max-Age=0; SameSite=None"], ("", "")),
        (["JSESSIONID=1", "other=1; Max-Age=5"], ("", "")),
        (["other=; Max-Age=0; SameSite=None", "JSESSIONID=1; Path=/"], ("", "")),
        (["OLD_JSESSIONID=1; Max-Age=5"], ("", "")),
        (["JSESSIONID=deleteMe; Max-Age=0", "JSESSIONID=1; Path=/"], ("", "")),
        ([f"JSESSIONID=1; {EXPIRES}; Max-Age=9; SameSite=None", "a=; Max-Age=0"], ("None", "9")),
    ],
)
def test_other_cookies_lend_no_attributes(tmp_path, cookies, attributes):
    with edge(tmp_path, balancing="cookie") as site:
        cookie = affinity_cookie(site, cookies)
    assert (cookie["samesite"], cookie["max-age"]) == attributes


def test_cookie_lasts_and_travels_like_a_session_cookie_that_comes_second(tmp_path):
    with edge(tmp_path, balancing="cookie", trusted_proxies=["127.0.0.0/8"]) as site:
        backends = [Backend("b" * 10, f"127.0.0.1:{site.apps[0].server_port}", Profile.STICKY)]
        upstream = render_upstream(site.settings, backends, ProxiedApp(has_lasting_cookie=True))
        (tmp_path / "upstream.conf").write_text(upstream)
        reload_nginx(tmp_path)
        cookies = ["XSRF-TOKEN=1; Path=/", "JSESSIONID=1; Max-Age=600; Secure; SameSite=None"]
        cookie = affinity_cookie(site, cookies, **{"X-Forwarded-Proto": "https"})
    assert cookie["samesite"] == "None" and int(cookie["max-age"]) >= 600


def test_cookie_is_renewed_with_a_session_that_begins_later(tmp_path):
    with edge(tmp_path, balancing="cookie") as site:
        first = affinity_cookie(site, ["XSRF-TOKEN=1"])
        later = affinity_cookie(site, ["JSESSIONID=1; Max-Age=9"], Cookie=f"{COOKIE}={first.value}")
    assert (later.value, later["max-age"]) == (first.value, "9")


def test_visitor_who_is_routed_by_address_gets_the_cookie_with_a_page_but_not_a_picture(tmp_path):
    with edge(tmp_path, balancing="cookie") as site, loopback_site.visitor(site) as client:
        headers = {"Cookie": "JSESSIONID=node01abc"}
        responses = [client.get(path, headers=headers) for path in ("/picture", "/text", "/")]
    assert [COOKIE in each.cookies for each in responses] == [False, True, True]
