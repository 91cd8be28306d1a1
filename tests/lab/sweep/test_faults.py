"""A Spring site with two app servers meets real browsers, and one fault after the other.

Redis stalls and stops, hosts reboot and vanish, and a release fails after its cutover. No visitor
loses a session. In the end, the app moves to a context path and a separate Actuator port.
"""

import json
from base64 import b64encode
from uuid import uuid4

import pytest

from lab.ledger.crowd import SlowSender
from lab.ledger.traffic import Traffic
from session_cluster.verify.access_log import parse_log
from tests.browser.chromium import chromium
from tests.browser.journey import journey
from tests.browser.people import KINDS, arrive
from tests.lab import releases
from tests.lab.browsers import browsing
from tests.lab.host_faults import rebooted, wait_until_ready
from tests.lab.rig import APP, VISITORS, Rig, wait_until
from tests.lab.rollouts import cut_off, failed_checks
from tests.lab.status_table import read_rows

pytestmark = pytest.mark.sweep

SLOW_SENDER = SlowSender(megabytes=9, seconds=10)
# After so many steps of a journey, a picture has been uploaded and edited.
STEPS_BEFORE_DEPLOY = 10
REDIS_DOWN_SECONDS = 20
# Three times as long as a request waits for Redis; Lettuce's default is 60 s.
MAX_RESPONSE_SECONDS = 15
# By then, Linux's next retransmission would by default be 20 s away.
VANISHED_SECONDS = 32
RECOVERY_SECONDS = 5
# A session ID that the site has to look up in Redis.
COOKIE = f"SESSION={b64encode(str(uuid4()).encode()).decode()}"
SHOP_PROPERTIES = {"server.servlet.context-path": "/shop", "management.server.port": 9090}
SHOP_JOURNEY = [
    {"get": "/shop/image"},
    {"post": "/shop/image", "file": {"image": "{unique}"}},
    {"get": "/shop/image/raw", "gives": "{unique}", "attribute": "uploadedImage"},
]


@pytest.fixture(scope="module")
def rig():
    with Rig.of("sweep-faults", "bookworm").running() as rig:
        yield rig


def server_of_a_new_request(rig, target):
    request = uuid4().hex
    with rig.client() as client:
        client.get("/image", headers={"X-Request-ID": request})
    log = rig.run("lb1", f"grep -F {request} {target.paths.access_log}")
    return parse_log(log.splitlines(), target.cluster)[0].servers


def assert_recovered(totals, since):
    """Check that no session was harmed, and that the errors ended soon after that time."""
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)
    assert all(entry.began <= since + RECOVERY_SECONDS for entry in totals.bad), str(totals)


def assert_only_requests_in_progress_failed(totals, server):
    """They may have taken effect, so they are not retried. All others go to another server."""
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)
    assert {entry.server for entry in totals.bad} <= {server}, str(totals)
    # Each visitor has one request in progress.
    assert len(totals.bad) <= VISITORS, str(totals)


def test_site_is_deployed(rig):
    rig.deploy_well()


def test_browsers_and_slow_uploads_continue_through_a_release(rig, target):
    with chromium() as browser:
        steps = zip(*(journey(arrive(browser, rig.url, kind)) for kind in KINDS), strict=True)
        for _ in range(STEPS_BEFORE_DEPLOY):
            next(steps)
        with Traffic(target, VISITORS, slow_senders=[SLOW_SENDER] * 4) as traffic:
            rig.deploy_well("release_label=next")
        for _ in steps:
            pass
    assert all(release.endswith("-next") for release in rig.releases().values())
    assert traffic.totals.clean, str(traffic.totals)
    assert any(entry.ended - entry.began > SLOW_SENDER.seconds for entry in traffic.entries)


def test_watch_rolls_back_a_release_with_a_failing_page(rig, target, tmp_path):
    before = (rig.releases(), rig.started())
    faulty = releases.with_fault(tmp_path / "faulty.jar", "page")
    with browsing(target, ["/image", "/compose", "/image/raw", "/image"]) as noted:
        outcome = rig.deploy(*faulty, "watch_seconds=120")
    assert failed_checks(outcome) == {"watch"}
    assert "GET /compose" in outcome.output and "IllegalStateException" in outcome.output
    assert noted.errors and not noted.sessions_lost
    assert (rig.releases(), rig.started()) == before


def test_redis_stalls_of_one_second_cause_no_errors(rig, target):
    process = "$(systemctl show -p MainPID --value redis-server)"
    # With enough visitors, some send a request early in a stall and wait for most of it.
    with Traffic(target, 3 * VISITORS) as traffic:
        for _ in range(3):
            rig.run("redis1", f"kill -STOP {process}; sleep 1; kill -CONT {process}")
            traffic.last(2)
    assert traffic.totals.clean, str(traffic.totals)
    assert max(entry.seconds for entry in traffic.entries) > 0.5


def test_site_shows_its_error_page_in_a_redis_outage_and_recovers(rig, traffic):
    with traffic:
        rig.run("redis1", "systemctl stop redis-server")
        traffic.last(REDIS_DOWN_SECONDS / 2)
        with rig.client() as client:
            page = client.get("/image", headers={"Cookie": COOKIE, "Accept": "text/html"})
        traffic.last(REDIS_DOWN_SECONDS / 2)
        rig.run("redis1", "systemctl start redis-server")
        restored_at = traffic.elapsed
        traffic.last(RECOVERY_SECONDS + 3)
    assert page.status_code == 500 and "Something went wrong on our side" in page.text
    assert max(entry.seconds for entry in traffic.entries) < MAX_RESPONSE_SECONDS
    assert_recovered(traffic.totals, since=restored_at)


def test_site_recovers_after_reboots_of_load_balancer_and_redis(rig, traffic):
    with traffic:
        for host, unit in (("lb1", "nginx"), ("redis1", "redis-server")):
            with rebooted(rig, host, unit):
                pass
        restored_at = traffic.elapsed
        traffic.last(RECOVERY_SECONDS + 3)
    assert_recovered(traffic.totals, since=restored_at)


def test_only_requests_in_progress_fail_while_an_app_server_reboots(rig, target, traffic):
    with traffic:
        with rebooted(rig, "app2", APP):
            pass
        wait_until_ready(rig, "app2")
        # nginx avoids a failed server for a while.
        wait_until(lambda: server_of_a_new_request(rig, target) == ("app2",))
    # It was not drained: Tomcat closes connections on which nginx may just have sent a request.
    assert_only_requests_in_progress_failed(traffic.totals, "app2")


def test_only_requests_in_progress_fail_after_an_app_server_vanishes(rig, traffic):
    with traffic:
        with cut_off(rig, "lb1", "app1"):
            vanished_at = traffic.elapsed
            traffic.last(VANISHED_SECONDS)
        traffic.last(RECOVERY_SECONDS + 3)
    assert_only_requests_in_progress_failed(traffic.totals, "app1")
    # Slow readers still get what nginx has buffered. Only then is the dead connection free, and
    # nginx may use it for the next request.
    buffered = [
        entry.ended
        for entry in traffic.entries
        if entry.server == "app1" and entry.status and entry.began < vanished_at
    ]
    assert_recovered(traffic.totals, since=max(buffered))


def test_readiness_check_follows_the_context_path_and_the_management_port(rig):
    data = (
        f"spring_properties={json.dumps(SHOP_PROPERTIES)}",
        f"journey={json.dumps(SHOP_JOURNEY)}",
    )
    rig.deploy_well(*data)
    rows = read_rows(rig.status("--json", *(f"--data={each}" for each in data)).output)
    for name in rig.members("app"):
        assert rows[name]["health"] == "ready"
        rig.run(name, "ss -Hltn | grep -E '127.0.0.1]?:1?9090 '")
