"""Requests through the operator's server block and then the kit's, in a real nginx."""

import socket
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack

import pytest

from tests.unit.doubles.loopback_nginx import reload_nginx, wait_until
from tests.unit.doubles.loopback_site import edge, visitor
from tests.unit.roles.lb.test_own_site_needs import APP, server, write
from tests.unit.roles.lb.test_who_is_asking import FORGED, PROXY, UNTRUSTED, VISITOR, received

PLAIN = server(f"location / {{ {APP} }}")
KITS_OWN = {
    "SessionClusterClient": VISITOR,
    "SessionClusterScheme": "https",
    "SessionClusterHost": "evil.example",
    "SessionClusterPort": "4443",
    "SessionClusterPrefix": "/evil",
}
PASSED_ON = "".join(
    f"proxy_set_header X-Forwarded-{name} $http_x_forwarded_{name.lower()};"
    for name in ("For", "Proto", "Host", "Prefix")
)


@pytest.mark.parametrize(
    "own",
    [
        PLAIN,
        server(
            f"location / {{ {APP} proxy_set_header X-Forwarded-For $proxy_add_x_forwarded_for; }}"
        ),
        server(
            "proxy_set_header Host $http_host;",
            "location / { proxy_pass http://image-studio$uri; }",
        ),
    ],
)
def test_app_gets_the_visitors_address_whatever_the_visitor_claims(tmp_path, own):
    with edge(tmp_path, own=own) as site:
        found = received(site, FORGED | KITS_OWN, host="shop.example:8000")
        (entry,) = site.log(1)
    assert (entry["client"], entry["peer"], entry["scheme"]) == (UNTRUSTED, UNTRUSTED, "http")
    assert found["X-Forwarded-For"] == UNTRUSTED
    assert found["Host"] == found["X-Forwarded-Host"] == "shop.example:8000"
    assert (found["X-Forwarded-Proto"], found["X-Forwarded-Port"]) == ("http", "8000")
    assert not {"X-Forwarded-Prefix", "Forwarded", *KITS_OWN} & found.keys()


@pytest.mark.parametrize(
    "own",
    [
        server(f"location / {{ {PASSED_ON} {APP} }}"),
        server(PASSED_ON, f"location / {{ if ($request_method = GET) {{ {APP} }} }}"),
    ],
)
def test_headers_that_the_operator_passes_on_count_only_from_trusted_proxies(tmp_path, own):
    with edge(tmp_path / "alone", own=own) as site:
        found = received(site, FORGED)
    assert not {f"X-Forwarded-{name}" for name in ("For", "Proto", "Host", "Prefix")} & found.keys()
    with edge(tmp_path / "behind", own=own, trusted_proxies=[f"{PROXY}/32"]) as site:
        proxied, direct = received(site, FORGED, PROXY), received(site, FORGED)
    assert (proxied["X-Forwarded-For"], proxied["X-Forwarded-Proto"]) == (VISITOR, "https")
    assert (direct["X-Forwarded-For"], direct["X-Forwarded-Proto"]) == (UNTRUSTED, "http")


def test_name_of_the_inner_upstream_is_a_host_name_like_any_other(tmp_path):
    own = server(f"location / {{ proxy_set_header Host $host; {APP} }}")
    with edge(tmp_path, own=own) as site:
        assert received(site, {}, host="image-studio-inner")["Host"] == "image-studio-inner"
        assert site.begun("GET /") == 1


def test_streamed_body_reaches_the_app_before_its_end_and_fails_over(tmp_path):
    own = server(f"location / {{ proxy_request_buffering off; {APP} }}")
    with edge(tmp_path, own=own) as site, visitor(site) as client:
        with socket.create_connection(("127.0.0.1", site.port), 10) as connection:
            connection.sendall(b"POST / HTTP/1.1\r\nHost: a\r\nContent-Length: 2\r\n\r\na")
            wait_until(lambda: any(app.asked.is_set() for app in site.apps))
            connection.sendall(b"b")
            assert connection.recv(12) == b"HTTP/1.1 200"
        site.stop(0)
        answers = [client.post("/", content=bytes(10**5)).json() for _ in range(2)]
    assert [(each["server"], each["body"]) for each in answers] == [("app2", 10**5)] * 2


def test_location_that_the_kit_could_not_complete_does_not_reach_the_app(tmp_path):
    own = server(
        f"location /a {{ {APP} }}", "location / { set $to image-studio; proxy_pass http://$to; }"
    )
    with edge(tmp_path, own=own) as site, visitor(site) as client:
        assert client.get("/", headers=KITS_OWN).status_code == 502
        assert site.begun("GET /") == 0


def test_trusted_proxies_count_in_the_operators_rules_too(tmp_path):
    own = server(f"location / {{ allow {VISITOR}; deny all; {APP} }}")
    with edge(tmp_path, own=own, trusted_proxies=[f"{PROXY}/32"]) as site:
        found = received(site, FORGED, PROXY)
        with visitor(site, source=UNTRUSTED) as client:
            assert client.get("/", headers=FORGED).status_code == 403
    assert (found["X-Forwarded-For"], found["X-Forwarded-Proto"]) == (VISITOR, "https")


def test_scheme_that_the_operator_states_is_used(tmp_path):
    with edge(
        tmp_path, own=server(f"location / {{ proxy_set_header X-Forwarded-Proto https; {APP} }}")
    ) as site:
        found = received(site, {})
    assert (found["X-Forwarded-Proto"], found["X-Forwarded-Port"]) == ("https", "443")


def test_maintenance_mode_knows_the_visitor(tmp_path):
    with edge(tmp_path, own=PLAIN, maintenance=True, maintenance_bypass=[f"{PROXY}/32"]) as site:
        for source, status in ((PROXY, 200), (UNTRUSTED, 503)):
            with visitor(site, source=source) as client:
                assert client.get("/").status_code == status


def test_request_fails_over_and_never_runs_twice(tmp_path):
    own = server(f"location / {{ proxy_next_upstream error http_502 non_idempotent; {APP} }}")
    with edge(tmp_path, own=own) as site, visitor(site) as client:
        assert client.post("/vanish").status_code == 502 and site.begun("POST /vanish") == 1
        assert client.get("/vanish").status_code == 502 and site.begun("GET /vanish") == 1
        site.stop(0)
        assert [client.post("/", content=b"a").json()["server"] for _ in range(2)] == ["app2"] * 2


def test_rate_limit_that_is_added_between_deploys_counts_once(tmp_path):
    limit = "limit_req_zone $binary_remote_addr zone=all:1m rate=1r/m; limit_req zone=all burst=3"
    with edge(tmp_path, own=PLAIN) as site, visitor(site) as client:
        with (tmp_path / "upstream.conf").open("a") as file:
            file.write(f"{limit} nodelay;")
        reload_nginx(tmp_path)
        assert [client.get("/").status_code for _ in range(5)] == [200] * 4 + [503]


def test_operators_body_limit_replaces_the_kits(tmp_path):
    own = server("client_max_body_size 5m;", f"location / {{ {APP} }}")
    with edge(tmp_path, own=own, upload_limit_mb=1) as site, visitor(site) as client:
        assert client.post("/", content=bytes(4 * 2**20)).json()["body"] == 4 * 2**20
        assert client.post("/", content=bytes(6 * 2**20)).status_code == 413


def test_operators_time_limit_never_ends_a_hold_and_raises_the_kits(tmp_path):
    own = server(f"location / {{ proxy_read_timeout 5m; {APP} }}")
    with edge(tmp_path, own=own):
        inner, _, outer = (tmp_path / "site.conf").read_text().partition("from the file nginx_site")
    assert "proxy_read_timeout 300s;" in inner
    assert "proxy_read_timeout 20d;" in outer and "5m" not in outer


def test_events_are_passed_on_at_once(tmp_path):
    with (
        edge(tmp_path, own=PLAIN) as site,
        visitor(site) as client,
        client.stream(
            "GET", "/lines", headers={"Accept": "text/event-stream"}, timeout=5
        ) as events,
    ):
        assert next(events.iter_lines()) == "data: first"


def test_challenge_of_the_ca_passes_a_redirect_of_the_whole_server(tmp_path):
    write(tmp_path / "acme/.well-known/acme-challenge/a", "the proof")
    own = server("return 301 https://$host$request_uri;") + server(
        "server_name b;", f"location / {{ {APP} }}"
    )
    with edge(tmp_path, own=own, tls="acme") as site, visitor(site) as client:
        assert client.get("/.well-known/acme-challenge/a").text == "the proof"
        assert client.get("/").status_code == 301


def test_burst_of_connections_passes_the_socket_between_the_blocks(tmp_path):
    with edge(tmp_path, own=PLAIN, maintenance=True) as site, ExitStack() as stack:
        address = ("127.0.0.1", site.port)
        burst = [stack.enter_context(socket.create_connection(address, 30)) for _ in range(800)]
        for each in burst:
            each.sendall(b"GET / HTTP/1.1\r\nHost: a\r\n\r\n")
        # Only the inner block answers with the maintenance page; a full socket gives 502.
        assert {each.recv(12) for each in burst} == {b"HTTP/1.1 503"}


@pytest.mark.parametrize("method", ["GET", "POST"])
def test_no_request_fails_while_both_blocks_reload(tmp_path, method):
    def visit(_):
        with visitor(site) as client:
            return {
                client.request(method, "/", headers={"Connection": "close"}).status_code
                for _ in range(40)
            }

    with edge(tmp_path, own=PLAIN) as site, ThreadPoolExecutor(6) as pool:
        visits = [pool.submit(visit, number) for number in range(6)]
        while not all(each.done() for each in visits):
            reload_nginx(tmp_path)
        assert [each.result() for each in visits] == [{200}] * 6
