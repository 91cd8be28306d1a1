"""The load balancers' settings."""

import re

import pytest

from roles.engine.errors import RefusedError
from roles.lb.contradictions import challenges_error
from session_cluster.shared.cluster.cluster import Cluster
from session_cluster.shared.cluster.validation import build_settings
from tests.unit.doubles.examples import cluster, defaults

NAMES = ["shop.example"]
FILES = {"tls": "files", "server_names": NAMES}


@pytest.mark.parametrize(
    ("changes", "words"),
    [
        ({"server_names": ["a_b.example/"]}, "server_names is 'a_b.example/': expected host names"),
        ({"server_names": ["*.example"]}, "server_names is '*.example': expected host names"),
        ({"server_names": ["a..b"]}, "expected host names"),
        ({"server_names": ["a.b;"]}, "expected host names"),
        ({"server_names": "shop.example"}, "expected host names"),
        ({"tls": "on"}, "tls is 'on': expected 'off', 'self_signed', 'files' or 'acme'."),
        ({"sticky_by": "ip"}, "sticky_by is 'ip': expected 'address' or 'cookie'."),
        ({"trusted_proxies": ["10.0.0.1/8"]}, "expected the network 10.0.0.0/8 or the address"),
        ({"trusted_proxies": ["a proxy"]}, "trusted_proxies is 'a proxy': expected networks"),
        ({"asset_paths": ["assets/"]}, "asset_paths is 'assets/': expected paths that start"),
        ({"asset_paths": ["/a b/"]}, "expected paths that start and end with /"),
        ({"asset_paths": ["/"]}, "expected paths that start and end with /"),
        ({"error_pages": {404: "a.html"}}, "is '404': expected '413', '429', '502' or '503'."),
        ({"error_pages": {"502": "no/such.html"}}, "error_pages has 'no/such.html' for 502"),
        ({"error_pages": ["a.html"]}, "expected files for 413, 429, 502 or 503"),
        ({"hsts_seconds": -1}, "hsts_seconds is -1: expected a time from 0s to 730d."),
        ({"hsts_seconds": 300}, 'hsts_seconds is set and tls is "off"'),
        ({"connections_per_address": -1}, "expected 0 or more"),
        ({"read_timeout": 0}, "read_timeout is 0: expected a time from 1s to 1h."),
        ({"proxy_protocol": True}, "proxy_protocol is true and trusted_proxies is empty"),
        ({"tls": "acme"}, 'tls is "acme" and server_names has no full name'),
        (
            {"tls": "self_signed", "server_names": ["*.shop.example"]},
            "server_names has no full name",
        ),
        ({"tls": "acme", "server_names": [*NAMES, "*.shop.example"]}, "*.shop.example, a wildcard"),
        ({"tls": "acme", "server_names": ["192.0.2.1"]}, "192.0.2.1, an address"),
        ({"tls_key": "a.key"}, 'tls_key is set and tls is "off"'),
        (FILES, 'tls is "files" and tls_certificate is not set'),
        (FILES | {"tls_certificate": "a.pem"}, 'tls is "files" and tls_key is not set'),
        (
            FILES | {"tls_certificate": "host:/a.pem", "tls_key": "a.key"},
            'tls_certificate is on the load balancers ("host:…")',
        ),
        (
            FILES | {"tls_certificate": "host:a.pem", "tls_key": "host:/a.key"},
            "expected an absolute path after host:",
        ),
    ],
)
def test_invalid_settings_are_refused_in_one_line(changes: dict[str, object], words: str) -> None:
    with pytest.raises(RefusedError) as refused:
        build_settings(defaults(**changes))
    assert words in str(refused.value)
    assert re.fullmatch(r"[^\n]+\.", str(refused.value))


def test_acme_with_proxy_protocol_needs_a_single_load_balancer() -> None:
    settings = defaults(
        tls="acme", server_names=NAMES, proxy_protocol=True, trusted_proxies=["192.0.2.0/24"]
    )
    message = challenges_error(build_settings(settings), 2)
    assert message and message.startswith('tls is "acme" and proxy_protocol is true: nginx can')
    assert challenges_error(build_settings(settings), 1) is None
    assert challenges_error(build_settings(defaults()), 2) is None


def ports(configured: Cluster) -> dict[str, int]:
    return configured.ports(configured.lb[0])


def test_visitors_use_https_port_only_with_tls() -> None:
    plain = cluster(server_names=NAMES)
    assert ports(plain) == {"http_port": 80}
    assert (plain.settings.scheme, plain.settings.visitor_port) == ("http", 80)
    assert plain.settings.listen_ports == {80: False}
    secure = cluster(tls="self_signed", server_names=["*.shop.example", *NAMES])
    assert ports(secure) == {"http_port": 80, "https_port": 443}
    assert (secure.settings.scheme, secure.settings.visitor_port) == ("https", 443)
    assert secure.settings.listen_ports == {80: False, 443: True}
    assert secure.settings.site_host == "shop.example"
    with pytest.raises(RefusedError, match="http_port and https_port are both 443"):
        cluster(tls="self_signed", server_names=NAMES, http_port=443)


def test_status_of_error_page_may_be_a_number() -> None:
    page = __file__
    assert build_settings(defaults(error_pages={503: page})).error_pages == {"503": page}
