"""An HTTP client gets through nginx what it gets from the app.

The only differences allowed are those that .github/details/apps.md lists.
"""

from itertools import product
from urllib.parse import urlencode

import pytest

from tests.apps.behind_nginx import SITES, in_front_of, mirror, send

pytestmark = pytest.mark.thorough
GZIP = "Accept-Encoding: gzip"
# Headers that describe one connection or moment, and not the content.
OF_CONNECTION = {
    "connection",
    "keep-alive",
    "transfer-encoding",
    "content-length",
    "date",
    "server",
}
ADDED_BY_NGINX = ("x-forwarded-", "x-real-ip", "x-request-id", "sessionclusterbufferlimit")
DATA_TYPES = ("application/json", "application/hal+json", "application/xml", "text/plain")
DATA_TYPES += ("text/xml", "text/csv", "application/problem+json", "application/pdf")
EARLIER, LATER = "Mon, 13 Nov 2023 00:00:00 GMT", "Wed, 15 Nov 2023 00:00:00 GMT"
COOKIE_ATTRIBUTES = (
    *("Path=/a b", "Domain=shop.example", "Max-Age=0", f"Expires={LATER}", "Secure; HttpOnly"),
    *("SameSite=Strict", "SameSite=None; Secure; Partitioned", "Priority=High", "unknown"),
)


@pytest.fixture(scope="module")
def app(tmp_path_factory):
    with mirror(tmp_path_factory.mktemp("app")) as running:
        yield running


@pytest.fixture(scope="module", params=SITES)
def ports(request, app, tmp_path_factory):
    with in_front_of(app, tmp_path_factory.mktemp("nginx"), **SITES[request.param]) as site:
        yield app.port, site.port


@pytest.fixture(scope="module")
def kits_site(app, tmp_path_factory):
    with in_front_of(app, tmp_path_factory.mktemp("nginx")) as site:
        yield site.port


def essence(response):
    lines = ((name.lower(), value) for name, value in response.headers.items())
    headers = sorted((each for each in lines if each[0] not in OF_CONNECTION), key=lambda h: h[0])
    if not (received := response.echo):
        return response.status, headers, response.body
    received["headers"] = {
        name.lower(): values
        for name, values in received["headers"].items()
        if name.lower() not in OF_CONNECTION and not name.lower().startswith(ADDED_BY_NGINX)
    }
    return response.status, headers, received


def assert_same(ports, target, *headers, **request):
    direct, proxied = (send(port, target, *headers, **request) for port in ports)
    assert essence(proxied) == essence(direct), (target, headers, request)
    return proxied


def document(kind="application/json", tag='"7"'):
    return f"/document?{urlencode({'type': kind, 'tag': tag})}"


@pytest.mark.parametrize("kind", DATA_TYPES)
def test_document_can_be_saved_with_the_etag_that_came_with_it(ports, kind):
    tag = assert_same(ports, document(kind), GZIP).headers["ETag"]
    assert assert_same(ports, document(kind), f"If-Match: {tag}", method="PUT").status == 200


def test_conditional_requests(ports):
    tags = ('"7"', 'W/"7"', '"6"', '"6", "7"', "*")
    conditions = [f"If-{kind}: {tag}" for kind in ("Match", "None-Match") for tag in tags]
    for kind, date in product(("Modified", "Unmodified"), (EARLIER, LATER, "never")):
        conditions.append(f"If-{kind}-Since: {date}")
    statuses = {
        assert_same(ports, document(tag=tag), GZIP, condition, method=method).status
        for tag, condition, method in product(tags[:2], conditions, ("GET", "HEAD", "PUT"))
    }
    assert statuses >= {200, 304, 412}


@pytest.mark.parametrize("kind", ["application/json", "text/html"])
def test_ranges(ports, kind):
    ranges = ("bytes=0-9", "bytes=100-", "bytes=-1500", "bytes=9000-", "bytes=9-0", "lines=1-2")
    conditions = ((), ('If-Range: "7"',), ('If-Range: "6"',), (f"If-Range: {EARLIER}",))
    responses = [
        [send(port, document(kind), GZIP, f"Range: {each}", *condition) for port in ports]
        for each, condition in product(ranges, conditions)
    ]
    for pair in responses:
        direct, proxied = ((r.status, r.headers["Content-Range"], r.body) for r in pair)
        assert proxied == direct
    assert {direct.status for direct, _ in responses} >= {206, 416}


@pytest.mark.parametrize("body", [b"", b"x" * 100_000], ids=["no body", "body"])
def test_methods(ports, body):
    usual = ("GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS")
    for method in (*usual, "PROPFIND", "MKCOL", "REPORT", "QUERY", "PURGE", "VERSION-CONTROL"):
        for path in ("/echo/a", "/echo/a/"):
            assert assert_same(ports, path, method=method, body=body).status == 200


def test_chunked_body(ports):
    body = b"3\r\ntea\r\n4;a=b\r\nmilk\r\n0\r\n\r\n"
    response = assert_same(ports, "/echo", "Transfer-Encoding: chunked", method="POST", body=body)
    assert response.echo["body"] == 7


def test_request_headers(ports):
    for headers in (
        ["api_key: 1", "api-key: 2", "_x: 3"],
        ["X-Twice: 1", "X-Twice: 2", "Accept: a/b", "Accept: c/d"],
        ["X-Empty:", "X-Latin: caf\xe9", "X-Tab: a\tb"],
        ["Authorization: Bearer a.b.c", "Proxy-Authorization: Basic YTpi", "Via: 1.1 cdn"],
        ["Origin: null", "X-HTTP-Method-Override: DELETE", "Cache-Control: no-transform"],
        ['Cookie: a="1 2"; b=; c==; A=3', "Cookie: d=4"],
    ):
        assert assert_same(ports, "/echo", *headers).status == 200


def test_response_headers(ports):
    for lines in (
        ["api_key: 1", "X.Dotted: 2", "X-Empty:", "X-Latin: caf\xe9"],
        ["Link: </a>; rel=next", "Link: </b>; rel=prev", "Vary: Origin", "Vary: Cookie"],
        ["WWW-Authenticate: Basic", "WWW-Authenticate: Bearer", "Retry-After: 5"],
        ["Location: /a%2fb", "Refresh: 0; url=/a", "Content-Location: http://other.example/"],
        ["Cache-Control: max-age=9", "Expires: 0", "Strict-Transport-Security: max-age=9"],
        *([f"Set-Cookie: a=1; {each}", "Set-Cookie: b="] for each in COOKIE_ATTRIBUTES),
        *([f"Set-Cookie: SESSION=1; {each}"] for each in COOKIE_ATTRIBUTES),
    ):
        assert_same(ports, "/echo", *(f"X-Respond: {line}" for line in lines))


@pytest.mark.parametrize("method", ["GET", "POST"])
def test_statuses_including_those_that_nginx_uses_itself(ports, method):
    for status in (204, 207, 299, 308, 404, 405, 413, *range(417, 421), 429, 432, 444, 502, 503):
        assert assert_same(ports, "/echo", f"X-Status: {status}", method=method).status == status


@pytest.mark.parametrize("kind", ["text/html", "text/css", "text/javascript", "image/svg+xml"])
def test_compressed_page_has_a_weak_etag_that_still_validates_a_cache(kits_site, kind):
    headers = send(kits_site, document(kind), GZIP).headers
    assert (headers["Content-Encoding"], headers["ETag"]) == ("gzip", 'W/"7"')
    assert send(kits_site, document(kind), GZIP, 'If-None-Match: W/"7"').status == 304


@pytest.mark.parametrize(
    "header",
    ["X.Dotted: 1", "Upgrade: h2c", "TE: trailers", "Expect: 100-continue", "Forwarded: for=x"],
)
def test_listed_request_header_is_dropped(app, kits_site, header):
    name = header.partition(":")[0].lower()
    received = (send(port, "/echo", header).echo["headers"] for port in (app.port, kits_site))
    assert [name in map(str.lower, each) for each in received] == [True, False]


@pytest.mark.parametrize(
    ("method", "target", "headers", "status"),
    [
        ("OPTIONS", "*", [], 400),
        ("get", "/echo", [], 400),
        ("GET", "/echo", ["Authorization: a", "Authorization: b"], 400),
        ("GET", "/echo/a/..;/b", [], 404),
    ],
)
def test_listed_request_is_refused(app, kits_site, method, target, headers, status):
    responses = (send(port, target, *headers, method=method) for port in (app.port, kits_site))
    assert [each.status for each in responses] == [200, status]


@pytest.mark.parametrize(("name", "value"), [("Server", "shop/1"), ("Date", EARLIER)])
def test_apps_own_server_and_date_arrive(kits_site, name, value):
    headers = send(kits_site, "/echo", f"X-Respond: {name}: {value}").headers
    assert headers.get_all(name) == [value]
