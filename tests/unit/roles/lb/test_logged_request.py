"""Real nginx: the access log has the visitor's method and path, whatever has answered."""

import pytest

from tests.unit.doubles.loopback_site import edge, visitor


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
