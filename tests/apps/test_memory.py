"""A JVM that runs out of memory: it exits only if it doesn't recover."""

from contextlib import suppress

import httpx
import pytest

from lab.topology import PROJECT
from tests.apps.local_slot import LocalSlot
from tests.lab.rig import wait_until

pytestmark = pytest.mark.thorough
FAULTS = PROJECT / "tests/apps/faults/target/faults.jar"
HUNGRY = {"spring_profiles": "hungry", "app_java_opts": "-Xmx48m -XX:MaxMetaspaceSize=80m"}
STAYS_SHORT = "the JVM exits, because it stays out of memory"


@pytest.fixture
def slot(tmp_path):
    return LocalSlot(tmp_path)


def await_memory(slot, line):
    wait_until(lambda: (slot.folder / "memory").read_text() == f"{line}\n", 60)


def provoke(client, path):
    """The app may have no memory left for a response."""
    with suppress(httpx.TransportError):
        httpx.get(client.base_url.join(path), timeout=0.2)


def test_sessions_outlast_huge_requests_and_the_end_of_tomcats_acceptor(slot):
    with slot.running(FAULTS, **HUNGRY) as client:
        client.post("/", data={"text": "my cart"})
        for path in ("/photo", "/export"):
            assert client.get(path).status_code == 500
            await_memory(slot, "short 1")
            await_memory(slot, "short 0")
            assert client.get("/").text == "Note: my cart"
        slot.await_new_reports(2)
        client.get("/acceptor?connections=1")
        provoke(client, "/")
        assert httpx.get(client.base_url, timeout=60).status_code == 200
        assert "the JVM exits" not in slot.log

        client.get("/acceptor?connections=100")
        for _ in range(25):
            provoke(client, "/")
        slot.await_line("a lack of memory has ended its thread")
    with slot.running(FAULTS, **HUNGRY) as client:
        assert client.get("/").text == "Note: my cart"


@pytest.mark.parametrize("path", ["/leak", pytest.param("/classes", marks=pytest.mark.sweep)])
def test_jvm_that_stays_out_of_memory_exits(slot, path):
    with slot.running(FAULTS, **HUNGRY) as client:
        client.post("/", data={"text": "my cart"})
        provoke(client, path)
        await_memory(slot, "short 1")
        slot.await_line(STAYS_SHORT)
    assert not any(slot.sessions.iterdir())
