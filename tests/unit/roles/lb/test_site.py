"""The app's nginx site, upstreams and error pages."""

import json
import re

import pytest

from roles.lb.backends import Balancing
from roles.lb.nginx_features import HostNginx
from roles.lb.site import ERROR_PAGES, error_page
from roles.lb.upstream import ProxiedApp, render_upstream
from roles.profile import Profile
from tests.unit.doubles.directives import Block, read_directives
from tests.unit.doubles.lb import backends, lb_settings, nginx, site_text, upstream_text

NGINX = nginx()
SERVERS = ["192.0.2.11:8080", "192.0.2.12:8080"]


def upstream(balancing: Balancing, *down: str) -> Block:
    text = upstream_text(lb_settings(), balancing, down)
    return read_directives(text).blocks["upstream image-studio"]


def site(maintenance: bool = False, features: HostNginx = NGINX, **data: object) -> Block:
    return read_directives(site_text(lb_settings(**data), features, maintenance, ["/actuator"]))


@pytest.mark.parametrize(
    ("profile", "hashed"), [("clustered", False), ("sticky", True), ("local", False)]
)
def test_only_sticky_uses_ip_hash(profile: Profile, hashed: bool) -> None:
    text = render_upstream(lb_settings(), backends(profile=profile), ProxiedApp())
    found = read_directives(text).blocks["upstream image-studio"]
    assert found.all("ip_hash") == ([[]] if hashed else [])
    assert [words[0] for words in found.all("server")] == SERVERS


@pytest.mark.parametrize("balancing", ["ip_hash", "round_robin"])
def test_server_out_of_rotation_is_marked_down(balancing: Balancing) -> None:
    found = upstream(balancing, "app2").all("server")
    assert [words[0] for words in found] == SERVERS
    assert ["down" in words for words in found] == [False, True]
    assert not [words for words in upstream(balancing).all("server") if "down" in words]


def test_only_bypass_networks_reach_the_app_in_maintenance() -> None:
    found = site(maintenance=True, maintenance_bypass=["192.0.2.0/24", "2001:db8::/32"])
    networks = {
        words[0]: words[1:] for words in found.blocks["geo $image_studio_in_maintenance"].directives
    }
    assert networks == {"default": ["1"], "192.0.2.0/24": ["0"], "2001:db8::/32": ["0"]}
    location = found.blocks["server"].blocks["location /"]
    assert location.blocks["if ($image_studio_in_maintenance)"].one("return") == ["503"]
    retry = ["Retry-After", "60", "always"]
    assert retry in found.blocks["server"].blocks["location /_errors/"].all("add_header")


def test_all_visitors_reach_the_app_without_maintenance() -> None:
    found = site(maintenance_bypass=["192.0.2.0/24"])
    assert not [block for block in found.blocks if block.startswith("geo")]
    location = found.blocks["server"].blocks["location /"]
    assert not any("maintenance" in block for block in location.blocks)


@pytest.mark.parametrize("balancing", ["ip_hash", "round_robin"])
def test_upstream_has_shared_zone_and_keepalive_connections(
    balancing: Balancing,
) -> None:
    found = upstream(balancing)
    assert found.all("zone")
    # nginx requires the balancing method before keepalive.
    assert found.position("keepalive") == len(found.directives) - 2
    assert found.directives[-1] == ["keepalive_timeout", "4s"], (
        "a lost host does not close its connections"
    )


@pytest.mark.parametrize("balancing", ["ip_hash", "round_robin"])
def test_unsafe_methods_use_upstream_without_keepalive(balancing: Balancing) -> None:
    found = read_directives(upstream_text(lb_settings(app_name="my-site"), balancing))
    kept, once = found.blocks["upstream my-site"], found.blocks["upstream my-site-once"]
    assert once.all("server") == kept.all("server")
    assert once.all("ip_hash") == kept.all("ip_hash")
    assert not once.all("keepalive") and once.one("keepalive_requests") == ["1"]
    chosen = found.blocks["map $request_method $my_site_upstream"]
    among = "$my_site_balanced"
    assert chosen.one("default") == [f"{among}-once"]
    assert {method: words for method, *words in chosen.directives if method != "default"} == {
        method: [among] for method in ("GET", "HEAD", "OPTIONS")
    }


@pytest.mark.parametrize(("ipv6", "listens"), [(True, ["8088", "[::]:8088"]), (False, ["8088"])])
def test_site_listens_on_ipv6_only_if_host_has_it(ipv6: bool, listens: list[str]) -> None:
    server = site(features=nginx(ipv6=ipv6), http_port=8088).blocks["server"]
    assert [words[0] for words in server.all("listen")] == listens


def test_body_limit_is_slightly_above_the_apps() -> None:
    limit = site(upload_limit_mb=25).blocks["server"].one("client_max_body_size")
    assert int(limit[0].removesuffix("m")) > 26


def test_upstream_gets_host_and_request_id() -> None:
    server = site(app_name="my-site").blocks["server"]
    location = server.blocks["location /"]
    headers = {name: value for name, value in server.all("proxy_set_header")}
    assert location.one("proxy_pass") == ["http://$my_site_upstream"]
    assert server.one("proxy_http_version") == ["1.1"]
    assert headers["Host"] == headers["X-Forwarded-Host"] == "$my_site_host"
    assert headers["X-Request-ID"] == "$request_id"
    # A location with its own headers would not inherit the server's.
    assert [name for name, block in server.blocks.items() if block.all("proxy_set_header")] == [
        "location = /_errors/hold"
    ]


def test_access_log_is_json_with_request_and_upstream() -> None:
    name, escape, *pieces = site().one("log_format")
    assert escape == "escape=json"
    assert site().blocks["server"].one("access_log")[1] == name
    line = json.loads(re.sub(r"\$\w+", "1", "".join(pieces)))
    assert line.keys() >= {"request_id", "method", "uri", "status", "upstream", "upstream_status"}


def test_nginx_has_its_own_error_pages() -> None:
    server = site().blocks["server"]
    pages = {status: words[-1] for words in server.all("error_page") for status in words[:-1]}
    assert {status: page for status, page in pages.items() if page.startswith("/")} == {
        "413": "/_errors/413.html",
        "429": "/_errors/429.html",
        "503": "/_errors/503.html",
    }
    location = server.blocks["location /_errors/"]
    assert location.one("internal") == []
    assert location.one("alias") == ["/usr/share/image-studio/errors/"]


@pytest.mark.parametrize("status", ERROR_PAGES)
def test_error_pages_are_in_english_and_korean(status: int) -> None:
    page = error_page(status, {})
    assert '<html lang="en">' in page and re.search(r'<p lang="ko">[^<]*[가-힣]', page)
