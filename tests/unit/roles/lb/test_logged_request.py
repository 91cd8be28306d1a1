"""Real nginx: the access log has the visitor's method and path, whatever has answered."""

import httpx
import pytest

from roles.agent.access_log.cut_off import with_cut_off
from roles.agent.access_log.requests import CUT_OFF, requests_after
from roles.agent.machine.files import Files
from tests.unit.doubles.loopback_site import edge, visitor

OWN_SITE = "server { listen PORT; location / { proxy_pass http://image-studio; } }"


@pytest.mark.parametrize(
    ("method", "path", "status", "options"),
    [
        ("POST", "/장바구니 1", 200, {}),
        ("POST", "/late", 504, {"read_timeout": 1}),
        ("PUT", "/vanish", 502, {}),
        ("DELETE", "/cart", 503, {"maintenance": True}),
        ("POST", "/upload", 413, {"upload_limit_mb": 1}),
        ("GET", "/nowhere/a.js", 404, {"asset_paths": ["/nowhere/"]}),
    ],
)
def test_log_has_the_request_without_its_query(tmp_path, method, path, status, options):
    content = b"a" * 5_000_000 * (status == 413)
    with edge(tmp_path, **options) as site, visitor(site) as client:
        client.request(method, f"{path}?token=s3cret", content=content)
        (entry,) = site.log(1)
    assert (entry["method"], entry["uri"], entry["status"]) == (method, path, status)
    assert "s3cret" not in str(entry)


@pytest.mark.parametrize("accept", ["text/html", "text/event-stream"])
def test_log_has_the_request_that_no_server_took(tmp_path, accept):
    with edge(tmp_path) as site, visitor(site) as client:
        site.stop(0)
        site.stop(1)
        # On one connection.
        client.post("/a", headers={"Accept": accept})
        client.put("/b", headers={"Accept": accept})
        found = [(each["method"], each["uri"], each["status"]) for each in site.log(2)]
    assert found == [("POST", "/a", 502), ("PUT", "/b", 502)]


def test_log_tells_when_the_response_began_and_its_type(tmp_path):
    with edge(tmp_path) as site, visitor(site) as client:
        response = client.get("/")
        (entry,) = site.log(1)
    assert float(entry["upstream_header_seconds"]) <= float(entry["upstream_seconds"])
    assert entry["content_type"] == response.headers["Content-Type"]


def statuses(site, count):
    site.log(count)
    logs = f"{site.folder}/{site.settings.app_name}"
    lines = Files().read(f"{logs}.access.json.log").splitlines()
    return [e.status for e in with_cut_off(requests_after(0, lines), Files(), f"{logs}.error.log")]


@pytest.mark.parametrize(
    ("target", "status"),
    [
        ("/aborted", CUT_OFF),
        ("/aborted?length", CUT_OFF),
        ("/aborted?buffered", CUT_OFF),
        ("/aborted/장바구니 1;id=2", CUT_OFF),
        ("/aborted?events", 200),
    ],
)
@pytest.mark.parametrize("own", ["", OWN_SITE], ids=["kit's site", "own site"])
def test_response_that_the_app_aborts_has_failed(tmp_path, target, status, own):
    with edge(tmp_path, own=own) as site, visitor(site) as client:
        client.get("/")
        with pytest.raises(httpx.RemoteProtocolError):
            client.get(target)
        assert statuses(site, 2) == [200, status]


def test_response_that_the_visitor_aborts_has_not_failed(tmp_path):
    with edge(tmp_path) as site, visitor(site) as client:
        with client.stream("GET", "/parts?2000") as response:
            next(response.iter_raw())
        assert statuses(site, 1) == [200]
