"""Requests for other host names than the site's, or without one."""

from pathlib import Path

import pytest

from tests.unit.doubles.loopback_site import edge, visitor


@pytest.mark.parametrize(
    ("host", "status"),
    [
        ("shop.example", 200),
        ("SHOP.example", 200),
        ("shop.example:8000", 200),
        ("www.shop.example", 200),
        ("evil.example", 421),
        ("shop.example.evil.example", 421),
        ("127.0.0.1", 421),
    ],
)
def test_site_with_names_responds_only_to_these(tmp_path: Path, host: str, status: int) -> None:
    names = ["shop.example", "*.shop.example"]
    with edge(tmp_path, server_names=names) as site, visitor(site) as client:
        assert client.get("/", headers={"Host": host}).status_code == status
        assert site.begun("GET /") == (status == 200)


def test_site_without_names_responds_to_any(tmp_path: Path) -> None:
    with edge(tmp_path) as site, visitor(site) as client:
        assert client.get("/", headers={"Host": "any.example"}).status_code == 200


@pytest.mark.parametrize("names", [[], ["shop.example"]])
def test_http_1_0_health_check_without_host_gets_a_response(
    tmp_path: Path, names: list[str]
) -> None:
    with edge(tmp_path, server_names=names) as site:
        response = site.say("GET / HTTP/1.0\r\n\r\n")
        assert response.startswith("HTTP/1.1 200 OK")
        assert site.say("GET / HTTP/1.0\r\nHost: shop.example\r\n\r\n").startswith(
            "HTTP/1.1 200 OK"
        )
    if not names:
        assert '"Host": ["127.0.0.1"]' in response
