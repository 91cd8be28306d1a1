"""Event streams that one JVM forwards to the other, with the newest Tomcat.

The library's ForwardedStreamsTest has the oldest.
"""

from contextlib import ExitStack

import httpx
import pytest
from tenacity import retry, stop_after_delay, wait_fixed

from lab.counting import counter_jar
from roles.profile import Profile
from tests.apps.local_swap import NEW_ID, OLD_ID, local_swap

pytestmark = pytest.mark.thorough
THREADS = 10
STREAMS = 3 * THREADS


@retry(stop=stop_after_delay(30), wait=wait_fixed(0.1), reraise=True)
def await_streams_in_app(url, expected):
    assert int(httpx.post(f"{url}/heartbeat").text) == expected


@retry(stop=stop_after_delay(30), wait=wait_fixed(0.1), reraise=True)
def await_connections_to(url, expected):
    """Count the established connections to a port, without making the app write to them."""
    with open("/proc/net/tcp") as ipv4, open("/proc/net/tcp6") as ipv6:
        rows = [line.split() for line in (*ipv4, *ipv6)]
    port, established = f":{httpx.URL(url).port:04X}", "01"
    assert sum(row[2].endswith(port) and row[3] == established for row in rows) == expected


def open_streams(stack, url):
    client = stack.enter_context(httpx.Client(timeout=30))
    for _ in range(STREAMS):
        assert stack.enter_context(client.stream("GET", f"{url}/events")).status_code == 200


def test_forwarded_streams_block_nobody_and_end_with_their_visitors(tmp_path):
    limit = f"--server.tomcat.threads.max={THREADS}"
    with local_swap(tmp_path, counter_jar("4"), limit) as (swap, stack):
        swap.new = stack.enter_context(swap.running(Profile.CLUSTERED, NEW_ID))
        with swap.running(Profile.STICKY, OLD_ID) as old:
            swap.give("move")
            with ExitStack() as visitors:
                open_streams(visitors, old)
                assert httpx.get(old, timeout=30).text == "nobody"
                await_connections_to(swap.new, STREAMS)
            await_connections_to(swap.new, 0)
            await_streams_in_app(swap.new, 0)
            open_streams(stack, old)
        log = (tmp_path / OLD_ID / "app.log").read_text()
        assert "Graceful shutdown complete" in log and "session-cluster:" not in log
        await_streams_in_app(swap.new, 0)
