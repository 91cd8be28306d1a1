"""Which responses the library has nginx buffer, with the oldest and the newest Tomcat."""

from contextlib import ExitStack, contextmanager
from pathlib import Path

import httpx
import pytest

from lab.counting import counter_jar
from roles.lb.backends import Backend
from roles.lb.upstream import ProxiedApp, render_upstream
from roles.profile import Profile
from tests.apps.counter_visitors import eventually
from tests.apps.local_swap import NEW_ID, OLD_ID, both_slots, local_swap
from tests.unit.doubles.edge_app import OFFER
from tests.unit.doubles.lb import lb_settings, site_text
from tests.unit.doubles.loopback_nginx import running_nginx, unused_port
from tests.unit.doubles.loopback_site import HERE

pytestmark = pytest.mark.thorough

THREADS, TIMEOUT_SECONDS = 4, 2
LIMIT = 2**20
# Spring Security adds its headers while another thread may be sending the response. With or without
# the library, that sometimes corrupts a header: https://github.com/spring-projects/spring-security/issues/15510
OPTIONS = ("--security.headers=false", "--server.shutdown=immediate")
# Much more than the sockets' buffers hold.
LARGE_KB = 30_000
PAGE = "/download?kilobytes=100"
BUFFERED = {
    "known length": f"{PAGE}&header=Content-Length:102400",
    "known length, flushed": f"{PAGE}&header=Content-Length:102400&flush=true",
    "large page": f"{PAGE}&header=Content-Type:text/html",
    "large JSON": "/download/json?rows=20000",
    "written by another thread": "/download/async?kilobytes=100",
    "flushed attachment": f"{PAGE}&header=Content-Disposition:attachment&flush=true",
}
UNBUFFERED = {
    "small page": "/",
    "small JSON": "/download/json?rows=2",
    "above the limit": f"/download?kilobytes=2048&header=Content-Length:{2 * LIMIT}",
    "flushed page": f"{PAGE}&header=Content-Type:text/html&flush=true",
    "events": "/events",
    "events with a large first piece": f"{PAGE}&header=Content-Type:text/event-stream",
    "lines with a large first piece": f"{PAGE}&header=Content-Type:application/x-ndjson",
}
EXPECTED = {name: ["yes"] for name in BUFFERED} | {name: [] for name in UNBUFFERED}


@pytest.fixture(scope="module")
def swap(tmp_path_factory):
    options = (
        f"--server.tomcat.threads.max={THREADS}",
        f"--server.tomcat.connection-timeout={TIMEOUT_SECONDS}s",
        *OPTIONS,
    )
    folder = tmp_path_factory.mktemp("buffering")
    with both_slots(folder, "4", *options) as started:
        # From now on, the old JVM forwards these requests to the new one.
        started.give("move")
        yield started
        for slot in (OLD_ID, NEW_ID):
            assert "session-cluster: cannot" not in (folder / slot / "app.log").read_text()


def answer(client, path):
    with client.stream("GET", path) as response:
        assert response.status_code == 200
        return response.headers.get_list("X-Accel-Buffering")


@contextmanager
def through_nginx(folder, app):
    settings = lb_settings(http_port=unused_port())
    slot = Backend(NEW_ID, app.removeprefix("http://"), Profile.CLUSTERED)
    upstream = render_upstream(settings, [slot], ProxiedApp())
    with (
        running_nginx(folder, upstream, site_text(settings, HERE)),
        httpx.Client(base_url=f"http://127.0.0.1:{settings.http_port}", timeout=30) as client,
    ):
        yield client


def answers_of(app):
    with httpx.Client(base_url=app, headers={OFFER: str(LIMIT)}, timeout=30) as client:
        return {name: answer(client, path) for name, path in (BUFFERED | UNBUFFERED).items()}


@pytest.mark.parametrize("jvm", ["new", "old"], ids=["direct", "forwarded"])
def test_pages_and_downloads_are_buffered_but_streams_are_not(swap, jvm):
    assert answers_of(getattr(swap, jvm)) == EXPECTED


@pytest.mark.sweep
def test_oldest_tomcat_has_the_same_responses_buffered(tmp_path):
    with (
        local_swap(tmp_path, counter_jar("2.7"), *OPTIONS) as (site, _),
        site.running(Profile.CLUSTERED, NEW_ID) as url,
    ):
        assert answers_of(url) == EXPECTED


def test_apps_own_header_wins(swap):
    with httpx.Client(base_url=swap.new, headers={OFFER: str(LIMIT)}) as client:
        assert answer(client, f"{PAGE}&header=X-Accel-Buffering:no") == ["no"]


def test_nothing_is_buffered_without_an_offer(swap):
    with httpx.Client(base_url=swap.new) as client:
        assert client.get(PAGE, headers={OFFER: str(LIMIT)}).headers["X-Accel-Buffering"] == "yes"
        assert answer(client, PAGE) == []


@pytest.mark.parametrize("jvm", ["new", "old"], ids=["direct", "forwarded"])
def test_more_slow_visitors_than_threads_block_nobody(swap, jvm, tmp_path):
    path = f"/download?kilobytes={LARGE_KB}"
    with through_nginx(tmp_path, getattr(swap, jvm)) as client, ExitStack() as stack:
        downloads = [stack.enter_context(client.stream("GET", path)) for _ in range(THREADS + 1)]
        assert client.get("/").text == "nobody"
        # Had a visitor occupied a thread, Tomcat's timeout would have truncated that download.
        assert {sum(map(len, each.iter_bytes())) for each in downloads} == {LARGE_KB * 1024}


def is_connected_to(port):
    """Return whether a local socket has an established connection to this port."""
    tables = Path("/proc/net").glob("tcp*")
    return any(f":{port:04X} 01 " in table.read_text() for table in tables)


def await_write_timeout(app):
    """Leave an unbuffered download unread, and return once Tomcat has given up on it."""
    with httpx.stream("GET", f"{app}/download?kilobytes={LARGE_KB}", timeout=60) as control:
        port = control.extensions["network_stream"].get_extra_info("client_addr")[1]
        assert is_connected_to(port)
        eventually(lambda: not is_connected_to(port))


@pytest.mark.parametrize("jvm", ["new", "old"], ids=["direct", "forwarded"])
def test_download_above_the_limit_outlasts_tomcats_timeout(swap, jvm, tmp_path, monkeypatch):
    monkeypatch.setattr("roles.lb.site.BUFFER_LIMIT", LIMIT)
    with (
        through_nginx(tmp_path, getattr(swap, jvm)) as client,
        client.stream("GET", f"/download?kilobytes={LARGE_KB}") as response,
    ):
        # This download may stall later than the first control, but not later than the second.
        for _ in range(2):
            await_write_timeout(swap.new)
        assert sum(map(len, response.iter_bytes())) == LARGE_KB * 1024
