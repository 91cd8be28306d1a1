"""Visitors' errors after killed servers, reboots, lost hosts and Redis outages."""

from base64 import b64encode
from uuid import uuid4

import pytest
from tenacity import retry, retry_if_exception_type, stop_after_delay, wait_fixed

from lab.ledger.totals import Totals
from lab.ledger.traffic import Traffic
from session_cluster.verify.access_log import parse_log
from session_cluster.verify.target import Target
from tests.lab.host_faults import UNUSED_MAC, rebooted, wait_until_ready
from tests.lab.rig import ACTIVE_UNIT, APP, VISITORS, Rig

REDIS_DOWN_SECONDS = 20
# Three times as long as a request waits for Redis; Lettuce's default is 60 s.
MAX_RESPONSE_SECONDS = 15
# By then, Linux's next retransmission would by default be 20 s away.
VANISHED_SECONDS = 32
# A session ID that the site has to look up in Redis.
COOKIE = f"SESSION={b64encode(str(uuid4()).encode()).decode()}"
BROWSER_HEADERS = {"Cookie": COOKIE, "Accept": "text/html"}
RECOVERY_SECONDS = 5


@retry(stop=stop_after_delay(60), wait=wait_fixed(0.2), retry=retry_if_exception_type())
def wait_until_in_rotation(cluster: Rig, target: Target, server: str) -> None:
    """Wait until nginx, which avoids a failed server for a while, sends requests to it again."""
    request = uuid4().hex
    with cluster.client() as client:
        client.get("/image", headers={"X-Request-ID": request})
    log = cluster.run("lb1", f"grep -F {request} {target.paths.access_log}")
    assert parse_log(log.splitlines(), target.cluster)[0].servers == (server,)


def assert_only_requests_in_progress_failed(totals: Totals, server: str) -> None:
    """Check that the only failed requests are ones that this server had begun to receive.

    They may have taken effect, so they are not retried. All others are sent to another server.
    """
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)
    assert {entry.server for entry in totals.bad} <= {server}, str(totals)
    # Each visitor has one request in progress.
    assert len(totals.bad) <= VISITORS, str(totals)


def test_only_requests_in_progress_fail_after_app_server_is_killed(
    cluster: Rig, target: Target, traffic: Traffic
) -> None:
    with traffic:
        cluster.run("app1", f"systemctl kill --signal=KILL {ACTIVE_UNIT}")
        wait_until_ready(cluster, "app1")
        wait_until_in_rotation(cluster, target, "app1")
    assert_only_requests_in_progress_failed(traffic.totals, "app1")


@pytest.mark.sweep
def test_only_requests_in_progress_fail_while_app_server_reboots(
    cluster: Rig, target: Target, traffic: Traffic
) -> None:
    with traffic:
        with rebooted(cluster, "app2", APP):
            pass
        wait_until_ready(cluster, "app2")
        wait_until_in_rotation(cluster, target, "app2")
    # It was not drained: Tomcat closes connections on which nginx may just have sent a request.
    assert_only_requests_in_progress_failed(traffic.totals, "app2")


@pytest.mark.sweep
def test_site_recovers_after_reboots_of_load_balancer_and_redis(
    cluster: Rig, traffic: Traffic
) -> None:
    with traffic:
        for host, unit in (("lb1", "nginx"), ("redis1", "redis-server")):
            with rebooted(cluster, host, unit):
                pass
        restored_at = traffic.elapsed
        traffic.last(RECOVERY_SECONDS + 3)
    totals = traffic.totals
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)
    late_failures = [entry for entry in totals.bad if entry.began > restored_at + RECOVERY_SECONDS]
    assert late_failures == [], str(totals)


def test_site_shows_error_page_and_recovers_after_redis_outage(
    cluster: Rig, traffic: Traffic
) -> None:
    with traffic:
        stopped_at = traffic.elapsed
        cluster.run("redis1", "systemctl stop redis-server")
        traffic.last(REDIS_DOWN_SECONDS / 2)
        with cluster.client() as client:
            page = client.get("/image", headers=BROWSER_HEADERS)
        traffic.last(REDIS_DOWN_SECONDS / 2)
        cluster.run("redis1", "systemctl start redis-server")
        restored_at = traffic.elapsed
        traffic.last(RECOVERY_SECONDS + 3)
    totals = traffic.totals
    assert page.status_code == 500
    assert "Something went wrong on our side" in page.text
    assert "Exception" not in page.text
    assert (totals.wrong, totals.lost) == (0, 0), str(totals)
    assert max(entry.seconds for entry in traffic.entries) < MAX_RESPONSE_SECONDS, str(totals)
    assert all(entry.began > stopped_at - 3 for entry in totals.bad), str(totals)
    late_failures = [entry for entry in totals.bad if entry.began > restored_at + RECOVERY_SECONDS]
    assert late_failures == [], str(totals)


@pytest.mark.sweep
def test_site_recovers_after_redis_host_vanishes(cluster: Rig, traffic: Traffic) -> None:
    redis, device = cluster.address("redis1"), "dev $(ls /sys/class/net | grep -m 1 eth)"
    with traffic:
        for server in ("app1", "app2"):
            unreachable = f"{redis} lladdr {UNUSED_MAC} nud permanent"
            cluster.run(server, f"ip neigh replace {unreachable} {device}")
        traffic.last(VANISHED_SECONDS)
        for server in ("app1", "app2"):
            cluster.run(server, f"ip neigh del {redis} {device}")
        restored_at = traffic.elapsed
        traffic.last(RECOVERY_SECONDS + 3)
    totals = traffic.totals
    assert totals.bad and (totals.wrong, totals.lost) == (0, 0), str(totals)
    assert max(entry.seconds for entry in traffic.entries) < MAX_RESPONSE_SECONDS, str(totals)
    late_failures = [entry for entry in totals.bad if entry.began > restored_at + RECOVERY_SECONDS]
    assert late_failures == [], str(totals)


def test_only_requests_in_progress_fail_after_app_server_vanishes(
    cluster: Rig, traffic: Traffic
) -> None:
    directions = (("lb1", "app1"), ("app1", "lb1"))
    device = "dev $(ls /sys/class/net | grep -m 1 eth)"
    with traffic:
        for host, other in directions:
            unreachable = f"{cluster.address(other)} lladdr {UNUSED_MAC} nud permanent"
            cluster.run(host, f"ip neigh replace {unreachable} {device}")
        vanished_at = traffic.elapsed
        traffic.last(VANISHED_SECONDS)
        for host, other in directions:
            cluster.run(host, f"ip neigh del {cluster.address(other)} {device}")
        traffic.last(RECOVERY_SECONDS + 3)
    assert_only_requests_in_progress_failed(traffic.totals, "app1")
    # Slow readers still get what nginx has buffered. Only then is the dead connection free, and
    # nginx may use it for the next request.
    buffered = [
        entry.ended
        for entry in traffic.entries
        if entry.server == "app1" and entry.status and entry.began < vanished_at
    ]
    late_failures = [
        entry for entry in traffic.totals.bad if entry.began > max(buffered) + RECOVERY_SECONDS
    ]
    assert late_failures == [], str(traffic.totals)
