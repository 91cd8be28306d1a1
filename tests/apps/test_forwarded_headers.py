"""With the kit's settings, an app that has none of its own understands what nginx sends."""

import httpx
import pytest

from roles.app.environment import app_environment
from session_cluster.shared.cluster.peers import app_peers
from setup.library import LOADER
from tests.apps.local_app import local_app
from tests.lab.mirror import JAR, Seen, read_seen
from tests.unit.doubles.examples import cluster

pytestmark = pytest.mark.thorough
# Its hosts have public addresses, which Tomcat doesn't trust by default.
SITE = cluster(session_profile="sticky")
VISITOR = "198.51.100.7"
LARGE = 16_000


@pytest.fixture(scope="module")
def client(tmp_path_factory):
    environment = app_environment(SITE.settings, SITE.app[0], app_peers(SITE))
    local = {
        "SERVER_ADDRESS": "127.0.0.1",
        "SPRING_CONFIG_ADDITIONALLOCATION": "",
        "JDK_JAVA_OPTIONS": LOADER,
    }
    with (
        local_app(tmp_path_factory.mktemp("mirror"), JAR, environment=environment | local) as url,
        httpx.Client(base_url=url, timeout=30) as client,
    ):
        yield client


def test_app_sees_and_redirects_to_the_url_that_the_visitor_used(client):
    headers = {
        "X-Forwarded-For": VISITOR,
        "X-Forwarded-Proto": "https",
        "X-Forwarded-Host": "shop.example",
        "X-Forwarded-Port": "8443",
    }
    seen = read_seen(client.get("/seen", headers=headers))
    redirect = client.get("/redirect", headers=headers)
    assert seen == Seen(VISITOR, "https", "shop.example", 8443)
    assert redirect.headers["Location"].startswith("https://shop.example:8443/")


def test_tomcat_trusts_a_public_load_balancer_but_no_other_host(client):
    def address_seen_through(host):
        headers = {"X-Forwarded-For": f"{VISITOR}, {host.address}"}
        return read_seen(client.get("/seen", headers=headers)).address

    assert address_seen_through(SITE.lb[0]) == VISITOR
    assert address_seen_through(SITE.app[1]) == SITE.app[1].address


def test_large_headers_pass_in_both_directions(client):
    assert len(client.get("/header", params={"bytes": LARGE}).headers["X-Large"]) == LARGE
    assert client.get("/seen", headers={"X-Large": "x" * LARGE}).json()["large"] == LARGE
