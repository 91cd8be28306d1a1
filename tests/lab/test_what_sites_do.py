"""Large headers, compression, error pages and static files work as usual sites need them."""

import json
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from http.client import HTTPResponse
from pathlib import Path
from secrets import token_hex
from shutil import copyfile
from socket import create_connection
from zipfile import ZipFile, ZipInfo

import httpx
import pytest
from tenacity import retry, stop_after_delay, wait_fixed

from lab.topology import PROJECT
from lab.visitor_threads import VisitorThreads
from tests.lab.mirror import JAR, SECONDS, SERVERS, TLS, Mirror, mirror
from tests.lab.settled import Settled

LARGE = 16_000
UPLOAD_LIMIT_MB = 1
ASSET = "/assets/of-the-next-release.txt"
INTERVAL = 0.05
STATUSES = (413, 502, 503)


def own_page(status: int) -> str:
    return f"the operator's own page for {status}"


@pytest.fixture(scope="module")
def site(either: Settled, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Mirror]:
    folder = tmp_path_factory.mktemp("pages")
    pages = {str(status): str(folder / f"{status}.html") for status in STATUSES}
    for status in STATUSES:
        (folder / f"{status}.html").write_text(own_page(status))
    with mirror(
        either.after_a_deploy(),
        *TLS,
        f"error_pages={json.dumps(pages)}",
        'asset_paths=["/assets/"]',
        f"upload_limit_mb={UPLOAD_LIMIT_MB}",
    ) as app:
        yield app


@retry(stop=stop_after_delay(90), wait=wait_fixed(0.3))
def wait_until_both_serve(site: Mirror) -> None:
    """Wait until both app servers get requests."""
    with site.client() as client:
        assert {client.get("/seen").json()["server"] for _ in range(8)} == set(SERVERS)


@contextmanager
def stopped(site: Mirror, *servers: str) -> Iterator[None]:
    """Stop the app on these servers; at the end, start it and wait until both serve."""
    for server in servers:
        site.rig.run(server, "systemctl stop mirror")
    try:
        yield
    finally:
        for server in servers:
            site.rig.run(server, "systemctl start mirror")
        wait_until_both_serve(site)


def test_large_headers_pass_in_both_directions(site: Mirror) -> None:
    with site.client() as client:
        assert len(client.get("/header", params={"bytes": LARGE}).headers["X-Large"]) == LARGE
        seen = client.get("/seen", headers={"X-Large": "x" * LARGE}).json()
    assert seen["large"] == LARGE


@pytest.mark.parametrize(
    ("path", "accepted", "encoding"),
    [
        ("/text", "gzip", "gzip"),
        ("/text", "identity", None),
        ("/picture", "gzip", None),
    ],
)
def test_nginx_compresses_only_text(
    site: Mirror, path: str, accepted: str, encoding: str | None
) -> None:
    with site.client() as client:
        answer = client.get(path, headers={"Accept-Encoding": accepted})
    assert answer.headers.get("Content-Encoding") == encoding
    assert len(answer.content) > 10_000


def test_compressed_responses_are_not_compressed_again(site: Mirror) -> None:
    with site.client() as client:
        answer = client.get("/compressed", headers={"Accept-Encoding": "gzip"})
    assert answer.headers.get_list("Content-Encoding", split_commas=True) == ["gzip"]
    # httpx decompresses the response only once.
    assert answer.text.startswith("The same again.\n")


def test_http_1_0_request_needs_no_host_header(site: Mirror) -> None:
    with create_connection((site.address, site.settings.http_port), SECONDS) as connection:
        connection.sendall(b"GET /seen HTTP/1.0\r\n\r\n")
        answer = HTTPResponse(connection)
        answer.begin()
    assert answer.status == 200


def test_nginx_serves_the_operators_error_pages(site: Mirror) -> None:
    source = site.sources[0]

    def check_page(status: int) -> None:
        answer = site.get("/seen", source)
        assert (answer.status_code, answer.text) == (status, own_page(status))

    with site.client() as client:
        answer = client.post("/", content=b"x" * (UPLOAD_LIMIT_MB + 3) * 2**20)
    assert (answer.status_code, answer.text) == (413, own_page(413))
    with site.deployed_with("maintenance=true"):
        check_page(503)
    with stopped(site, *SERVERS):
        check_page(502)


@pytest.mark.parametrize("status", STATUSES)
def test_error_pages_of_the_app_are_not_replaced(site: Mirror, status: int) -> None:
    answer = site.get(f"/status?code={status}", site.sources[0])
    assert (answer.status_code, answer.text) == (status, "the app's own page\n")


def test_requests_skip_a_stopped_server(site: Mirror) -> None:
    with stopped(site, "app1"), site.client() as client:
        answers = [
            client.request(method, "/seen") for method in ("GET", "POST", "PUT", "DELETE") * 3
        ]
    assert [answer.status_code for answer in answers] == [200] * len(answers)
    assert {answer.json()["server"] for answer in answers} == {"app2"}


@pytest.mark.parametrize("method", ["GET", "POST"])
def test_request_is_not_repeated_if_its_server_dies(site: Mirror, method: str) -> None:
    name = token_hex(8)
    # This request kills the app on its server, which then restarts.
    with site.client() as client:
        answer = client.request(method, "/vanish", params={"name": name})
    wait_until_both_serve(site)
    assert (answer.status_code, answer.text) == (502, own_page(502))
    assert times_started(site, name) == 1


def times_started(site: Mirror, name: str) -> int:
    """Return how many times servers have started a request with this name."""
    count = f"journalctl -q -u mirror | grep -c {name} || true"
    return sum(int(site.rig.run(server, count)) for server in SERVERS)


def with_asset(file: Path) -> str:
    """Write a release with an additional static file."""
    copyfile(PROJECT / JAR, file)
    with ZipFile(file, "a") as jar:
        jar.writestr(ZipInfo(f"BOOT-INF/classes/static{ASSET}"), "new")
    return f"app_jar={file}"


def test_new_asset_is_available_as_soon_as_one_server_has_it(site: Mirror, tmp_path: Path) -> None:
    statuses = list[int]()

    def request() -> None:
        with suppress(httpx.TransportError):
            statuses.append(client.get(ASSET).status_code)

    with site.client() as client, VisitorThreads() as threads:
        threads.repeat(request, INTERVAL)
        site.app.deploy_well(with_asset(tmp_path / "next.jar"))
    first = statuses.index(200)
    # While the releases differed, nginx had to ask the second server after a 404 of the first one.
    assert set(statuses[:first]) == {404} and set(statuses[first:]) == {200}
