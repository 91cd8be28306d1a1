"""The requests that an adoption sends, for nginx files that never run."""

from base64 import b64encode

import pytest

from session_cluster.features.adoption.questions import MOST_REQUESTS, comparison_requests_for
from session_cluster.rollout.proof.differences import described
from tests.unit.doubles.examples import host_facts

OLD_FILE, APP = "/etc/nginx/sites-enabled/shop", "proxy_pass http://APP;"
TEST = "session-cluster-test"


@pytest.fixture
def questions(hosts, tmp_path):
    def choose(site, new=None, http="", files=None, **data):
        (tmp_path / "site.conf").write_text((new or site).replace("APP", "image-studio"))
        texts = {
            "/etc/nginx/nginx.conf": f"http {{ {http} include sites-enabled/*; }}",
            OLD_FILE: site.replace("APP", "127.0.0.1:8000"),
            **(files or {}),
        }
        printed = "".join(f"# configuration file {path}:\n{t}\n" for path, t in texts.items())
        facts = host_facts([f"nginx_files {b64encode(printed.encode()).decode()}"])
        old = {
            "adopt_nginx": [OLD_FILE],
            "adopt_apps": ["127.0.0.1:8000"],
            "journey": [{"get": "/"}],
        }
        run = hosts.run(nginx_site=tmp_path / "site.conf", **{**old, **data})
        return comparison_requests_for(run.settings, facts, ["192.0.2.11"])

    return choose


def server(text):
    return f"server {{ server_name shop.example; location / {{ {APP} }} {text} }}"


def asked(found):
    return [described(each).replace("http://shop.example", "") for each in found.requests]


def test_each_name_and_socket_gets_a_request_and_each_port_an_unknown_name(questions):
    site = f"""
        server {{ listen 80; listen [::]:80; server_name .shop.example *.cdn.example ~^a.*; }}
        server {{ listen 192.0.2.1:8443 ssl; listen 8443 quic; listen lb.example:81; }}
        server {{ listen 8080; server_name b.example; location / {{ {APP} }} }}"""
    other = {"/etc/nginx/sites-enabled/blog": "server { listen 8080 proxy_protocol; }"}
    found = questions(site, files=other)
    assert [each for each in asked(found) if each.endswith(("/", "]", ".1"))][:9] == [
        "GET /",
        "GET / at [::1]",
        f"GET http://{TEST}.cdn.example/",
        f"GET http://{TEST}.cdn.example/ at [::1]",
        "GET https://192.0.2.1:8443/",
        "GET http://b.example:8080/",
        f"GET http://{TEST}.invalid/",
        f"GET https://{TEST}.invalid:8443/ at 192.0.2.1",
        f"GET http://{TEST}.invalid:8080/",
    ]
    assert {e.entrance.port for e in found.requests if e.entrance.has_proxy_protocol} == {8080}


@pytest.mark.parametrize(
    ("location", "requests"),
    [
        (f"/api/ {{ {APP} }}", [f"GET /api/{TEST}", "OPTIONS /api/"]),
        (f"/logout {{ {APP} }}", [f"GET /logout/{TEST}", "OPTIONS /logout"]),
        (f"= /logout {{ {APP} }}", ["OPTIONS /logout"]),
        ("= /out { rewrite ^ /logout; }", ["OPTIONS /out"]),
        (f"/out {{ rewrite ^ /logout break; {APP} }}", ["OPTIONS /out"]),
        ("= /größe.txt { root /srv; }", ["GET /gr%C3%B6%C3%9Fe.txt"]),
        (r"~* \.(?:css|js)$ { root /srv; }", [f"GET /{TEST}.css", f"OPTIONS /{TEST}.css"]),
        (f"~ ^/(api|auth)/ {{ {APP} }}", [f"GET /api/{TEST}", "OPTIONS /api/"]),
        (rf"~ ^/delete/(\d+)$ {{ {APP} }}", ["OPTIONS /delete/0"]),
        (
            "/admin/ { proxy_pass http://localhost:3000; }",
            [f"GET /admin/{TEST}", "OPTIONS /admin/"],
        ),
        ("/own/ { proxy_pass http://192.0.2.11:3000/; }", [f"GET /own/{TEST}", "OPTIONS /own/"]),
    ],
)
def test_only_made_up_paths_and_those_of_nginx_itself_get_a_get(questions, location, requests):
    usual = asked(questions(server("")))
    assert [
        e for e in asked(questions(server(f"location {location}"))) if e not in usual
    ] == requests


@pytest.mark.parametrize(
    "location",
    [
        "/x/ { proxy_pass https://partner.example/; }",
        "/x/ { proxy_pass http://far; }",
        "/x/ { proxy_pass http://$arg_host; }",
        "/x/ { if ($arg_a) { proxy_pass http://far; } }",
        "/x/ { try_files $uri @far; } location @far { proxy_pass http://far; }",
        "/x/ { fastcgi_pass unix:/run/php.sock; }",
        "~ ^/x/(?<rest>.*)$ { proxy_pass http://far/$rest; }",
        '~ "^/x/[a-f]{8}$" { return 200; }',
    ],
)
def test_other_machines_and_programs_get_no_request_and_are_named(questions, location):
    upstream = "upstream far { server 127.0.0.1:3000; server 198.51.100.7; }"
    found = questions(server(f"location {location}"), http=upstream)
    assert not [each for each in asked(found) if "/x/" in each]
    assert ["/x/" in each for each in found.left_out] == [True]


def test_locations_of_both_sites_and_of_included_files_are_asked(questions):
    old = server("include snippets/api; location /v/ { proxy_pass $service; }")
    new = server(f"location /new/ {{ root /srv; }} location /v/ {{ {APP} }}")
    files = {"/etc/nginx/snippets/api": "location /lost/ { root /srv; }"}
    found = asked(questions(old, new, files=files))
    assert {"OPTIONS /lost/", "OPTIONS /new/", "OPTIONS /v/"} <= set(found)


def test_pages_of_the_app_are_asked_where_visitors_find_them(questions):
    site = "server { server_name shop.example; location /api/ { proxy_pass http://APP/; } }"
    journey = [{"get": "/cart?key=s3cret"}, {"post": "/buy"}, {"get": "/order/{unique}"}]
    found = asked(questions(site, journey=journey))
    assert {"GET /api/", "GET /api/cart?…", "GET /api/actuator/health"} <= set(found)
    assert not [each for each in found if "buy" in each or "order" in each]


def test_requests_wait_for_rate_limits_and_may_be_refused_by_slow_ones(questions):
    zones = "limit_req_zone $a zone=all:1m rate=10r/s; limit_req_zone $a zone=few:1m rate=5r/m;"
    login = f"location = /login {{ limit_req zone=few; limit_req_status 429; {APP} }}"
    found = questions(server(login), http=f"{zones} limit_req zone=all;")
    pauses = {each.path: each.pause for each in found.requests if "shop" in each.url}
    assert (pauses["/"], pauses["/login"]) == pytest.approx((0.11, 1.1))
    assert {each.path: status for each, status in found.refusals.items()} == {"/login": 429}


def test_limit_cuts_further_names_first_and_counts_the_rest(questions):
    locations = "".join(f"location /{number}/ {{ {APP} }}" for number in range(100))
    found = questions(server(f"server_name www.example; {locations}"))
    assert len(found.requests) == MOST_REQUESTS and found.beyond_limit > 100
    assert {"GET http://www.example/", "OPTIONS /99/"} <= set(asked(found))


def test_location_that_still_leads_to_the_old_app_is_noticed(questions):
    found = questions(server("location /ws/ { proxy_pass http://localhost:8000; }"))
    assert {each.path for each in found.to_old_app} == {"/ws/", f"/ws/{TEST}"}
