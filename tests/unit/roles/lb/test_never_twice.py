"""nginx retries a request only if no server can have started to process it."""

from itertools import product
from pathlib import Path

import pytest

from roles.lb.backends import Balancing
from tests.unit.doubles.loopback_site import edge, visitor

# nginx treats GET as safe, PUT as idempotent, and POST as neither. The others need one balancing.
REQUESTS = [
    *product(["GET", "PUT", "POST"], ["round_robin", "ip_hash", "cookie"]),
    *product(["HEAD", "DELETE", "PATCH"], ["cookie"]),
]
BODY = {"GET": b"", "HEAD": b"", "DELETE": b""}
# Larger than the part of a request body that nginx keeps in memory.
LARGE = b"a" * 200_000


@pytest.mark.parametrize(("method", "balancing"), REQUESTS)
def test_started_request_is_not_retried(tmp_path: Path, method: str, balancing: Balancing) -> None:
    with edge(tmp_path, balancing=balancing) as site, visitor(site) as client:
        response = client.request(method, "/vanish", content=BODY.get(method, LARGE))
        assert site.begun(f"{method} /vanish") == 1
    assert response.status_code == 502 and response.headers["Retry-After"] == "60"
    assert method == "HEAD" or "The site will be back in a moment" in response.text


@pytest.mark.parametrize(("method", "balancing"), REQUESTS)
def test_request_is_retried_if_server_refuses_connection(
    tmp_path: Path, method: str, balancing: Balancing
) -> None:
    with edge(tmp_path, balancing=balancing) as site, visitor(site) as client:
        site.stop(0)
        content = BODY.get(method, LARGE)
        responses = [client.request(method, f"/{n}", content=content) for n in range(12)]
        assert [site.begun(f"{method} /{n}") for n in range(12)] == [1] * 12
    assert [response.status_code for response in responses] == [200] * 12
    if method != "HEAD":
        assert {response.json()["body"] for response in responses} == {len(content)}


def test_request_is_not_retried_after_read_timeout(tmp_path: Path) -> None:
    with edge(tmp_path, read_timeout=1) as site, visitor(site) as client:
        responses = [client.request(method, "/late") for method in ("GET", "PUT")]
        assert [site.begun(f"{method} /late") for method in ("GET", "PUT")] == [1, 1]
    assert [response.status_code for response in responses] == [504, 504]
    assert "The site will be back in a moment" in responses[0].text


@pytest.mark.parametrize("down", [(), ("app1",)])
def test_error_page_is_shown_if_no_server_is_available(
    tmp_path: Path, down: tuple[str, ...]
) -> None:
    with edge(tmp_path, down=down) as site, visitor(site) as client:
        for number in range(len(site.apps)):
            site.stop(number)
        responses = [client.get("/") for _ in range(4)]
    assert {response.status_code for response in responses} == {502}
    assert all("The site will be back in a moment" in response.text for response in responses)


@pytest.mark.parametrize("status", [413, 429, 500, 502, 503, 504])
def test_error_responses_of_app_are_passed_on_unchanged(tmp_path: Path, status: int) -> None:
    with edge(tmp_path) as site, visitor(site) as client:
        response = client.get(f"/status/{status}")
        assert site.begun(f"GET /status/{status}") == 1
    assert (response.status_code, response.text) == (status, "the app's own")


def test_access_log_lists_all_servers_that_nginx_tried(tmp_path: Path) -> None:
    with edge(tmp_path) as site, visitor(site) as client:
        site.stop(0)
        for _ in range(4):
            client.get("/")
        alive = f"127.0.0.1:{site.apps[1].server_port}"
        tried = [entry["upstream"] for entry in site.log(4)]
        assert all(entry.endswith(alive) for entry in tried)
        assert any(" : " in entry for entry in tried)


def test_only_requests_that_change_nothing_share_a_connection(tmp_path):
    with edge(tmp_path, down=("app2",)) as site, visitor(site) as client:
        ports = {
            method: {client.request(method, "/").json()["from_port"] for _ in range(3)}
            for method in ("GET", "POST")
        }
    assert (len(ports["GET"]), len(ports["POST"] - ports["GET"])) == (1, 3)
