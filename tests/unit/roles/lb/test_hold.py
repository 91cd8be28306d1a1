"""Real nginx and hold.pl: requests find their slot, and wait while it restarts."""

import socket
import subprocess
from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest

from roles.engine.templates import TEMPLATES
from roles.lb.backends import Backend
from roles.lb.upstream import ProxiedApp, render_upstream
from tests.unit.doubles.loopback_nginx import reload_nginx, wait_until
from tests.unit.doubles.loopback_site import edge, visitor

BLUE, GREEN = "b" * 10, "c" * 10


@pytest.fixture
def site(tmp_path, request):
    (tmp_path / "lock").write_text('{"id": "run"}')
    files = [tmp_path / name for name in ("hold", "upstream.conf", "lock")]
    with (
        edge(tmp_path, readiness_timeout=getattr(request, "param", 60)) as site,
        subprocess.Popen(["perl", TEMPLATES / "nginx/hold.pl", *files, "600", "60"]) as holder,
    ):
        wait_until(files[0].exists)
        yield site
        holder.terminate()


def route(site, blue=None, green=None):
    """Load the two apps as slots, with changes; None leaves one out."""
    backends = [
        replace(Backend(name, f"127.0.0.1:{app.server_port}", "sticky"), **changes)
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


def is_waiting(site):
    with open("/proc/net/unix") as sockets:
        return sockets.read().count(f"{site.folder}/hold") > 1


def test_session_cookie_alone_finds_a_draining_slot(site):
    route(site, {"state": "draining"}, {})
    assert post(site).json()["server"] == "app1"
    assert post(site, f"OWN=1.{BLUE}; image_studio_server={GREEN}").json()["server"] == "app1"
    assert post(site, f"JSESSIONID=1.{'0' * 10}").json()["server"] == "app2"
    site.stop(0)
    assert post(site).json()["server"] == "app2"


@pytest.mark.parametrize("end", ["reload", "death of the run"])
def test_held_request_is_sent_once_when_the_hold_ends(site, end):
    route(site, {"held_by": "run"}, {})
    with ThreadPoolExecutor() as pool:
        held = pool.submit(post, site)
        wait_until(lambda: is_waiting(site))
        assert post(site, "").json()["server"] == "app2" and not site.apps[0].begun
        if end == "reload":
            route(site, {}, {})
        else:
            (site.folder / "lock").unlink()
    assert (held.result().json()["server"], held.result().json()["body"]) == ("app1", 4)
    assert site.log(2)[-1]["upstream_status"] == "200"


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
