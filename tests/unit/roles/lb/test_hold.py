"""Real nginx and the hold service: requests find their slot, and wait while it restarts."""

import socket
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest

from roles.lb.backends import Backend
from roles.lb.upstream import ProxiedApp, render_upstream
from roles.profile import Profile
from tests.unit.doubles.hold_service import hold_service, is_running, questions
from tests.unit.doubles.loopback_nginx import reload_nginx, wait_until
from tests.unit.doubles.loopback_site import edge, visitor

BLUE, GREEN = "b" * 10, "c" * 10


@pytest.fixture
def site(tmp_path, request):
    (tmp_path / "lock").write_text('{"id": "run"}')
    with (
        edge(tmp_path, readiness_timeout=getattr(request, "param", 60)) as site,
        hold_service(tmp_path),
    ):
        yield site


def route(site, blue=None, green=None):
    """Load the two apps as slots, with changes; None leaves one out."""
    backends = [
        replace(Backend(name, f"127.0.0.1:{app.server_port}", Profile.STICKY), **changes)
        for name, app, changes in zip((BLUE, GREEN), site.apps, (blue, green), strict=True)
        if changes is not None
    ]
    upstream = render_upstream(site.settings, backends, ProxiedApp(has_swapped=True))
    (site.folder / "new").write_text(upstream)
    (site.folder / "new").replace(site.folder / "upstream.conf")
    reload_nginx(site.folder)


def post(site, cookie=f"JSESSIONID=1.{BLUE}", **headers):
    with visitor(site) as client:
        return client.post("/", content=b"body", headers={"Cookie": cookie, **headers}, timeout=60)


def test_session_cookie_alone_finds_a_draining_slot(site):
    route(site, {"state": "draining"}, {})
    assert post(site).json()["server"] == "app1"
    assert post(site, f"OWN=1.{BLUE}; image_studio_server={GREEN}").json()["server"] == "app1"
    assert post(site, f"JSESSIONID=1.{'0' * 10}").json()["server"] == "app2"
    site.stop(0)
    assert post(site).json()["server"] == "app2"


@pytest.mark.parametrize(
    "end", ["reload", pytest.param("death of the run", marks=pytest.mark.thorough)]
)
def test_held_request_is_sent_once_when_the_hold_ends(site, end):
    route(site, {"held_by": "run"}, {})
    with ThreadPoolExecutor() as pool:
        held = pool.submit(post, site)
        wait_until(lambda: questions(site.folder))
        assert post(site, "").json()["server"] == "app2" and not site.apps[0].begun
        if end == "reload":
            route(site, {}, {})
        else:
            (site.folder / "lock").unlink()
    assert (held.result().json()["server"], held.result().json()["body"]) == ("app1", 4)
    assert site.log(2)[-1]["upstream_status"] == "200"


@pytest.mark.thorough
def test_replaced_service_answers_what_it_holds_and_then_ends(tmp_path):
    (tmp_path / "lock").write_text('{"id": "run"}')
    with edge(tmp_path) as site, hold_service(tmp_path) as earlier, ThreadPoolExecutor() as pool:
        route(site, {"held_by": "run"}, {})
        held = [pool.submit(post, site)]
        wait_until(lambda: questions(tmp_path))
        with hold_service(tmp_path):
            held.append(pool.submit(post, site))
            # Both hold on for some seconds after the run's death.
            (tmp_path / "lock").unlink()
            wait_until(lambda: questions(tmp_path) == 2)
            assert [each.result().json()["server"] for each in held] == ["app1", "app1"]
            wait_until(lambda: not is_running(earlier))
        assert site.begun("POST /") == 2


@pytest.mark.parametrize("site", [1], indirect=True)
def test_hold_that_takes_too_long_ends_with_503(site):
    route(site, {"held_by": "run"})
    response = post(site, "")
    assert (response.status_code, response.headers["Retry-After"]) == (503, "60")
    assert [(each["method"], each["uri"]) for each in site.log(1)] == [("POST", "/")]


def test_upload_that_outlasts_its_slot_reaches_the_next_one(site):
    route(site, blue={})
    with socket.create_connection(("127.0.0.1", site.port), timeout=30) as upload:
        upload.sendall(
            b"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 4\r\nExpect: 100-continue\r\n\r\n"
        )
        assert b" 100 " in upload.recv(100)
        route(site, green={})
        site.stop(0)
        upload.sendall(b"body")
        assert b" 200 " in upload.recv(100)


def test_removed_server_keeps_visitors_only_until_linger_ends(site):
    for until, server in ((2**32, "app1"), (1, "app2")):
        route(site, {"state": "removed", "until": until}, {})
        assert post(site).json()["server"] == server


@pytest.mark.parametrize(("old", "new"), [("SESSION", "JSESSIONID"), ("JSESSIONID", "SESSION")])
def test_new_session_ends_the_cookie_of_the_other_profile(site, old, new):
    route(site, {})
    response = post(site, f"{old}=1", **{"X-Set-Cookie": f"{new}=2"})
    assert f"{old}=; Path=/; Max-Age=0" in response.headers.get_list("Set-Cookie")
