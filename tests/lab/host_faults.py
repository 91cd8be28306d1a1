"""Reboot a lab's hosts, and wait until they are back."""

from collections.abc import Iterator
from contextlib import contextmanager

import httpx
from tenacity import retry, retry_if_exception_type, retry_if_result, stop_after_delay, wait_fixed

from session_cluster.shared.visits.clients import trusting
from tests.lab.rig import Rig

# Packets to this address are lost without any error, as if the host had vanished.
UNUSED_MAC = "02:00:00:00:00:01"


@retry(
    stop=stop_after_delay(60), wait=wait_fixed(0.2), retry=retry_if_result(lambda ready: not ready)
)
def wait_until_ready(cluster: Rig, server: str) -> bool:
    url = f"{cluster.app_url(server)}/actuator/health/readiness"
    try:
        return httpx.get(url, timeout=2, verify=trusting(None)).status_code == 200
    except httpx.TransportError:
        return False


@retry(stop=stop_after_delay(60), wait=wait_fixed(0.2), retry=retry_if_exception_type())
def wait_until_running(cluster: Rig, host: str, unit: str, boot: str) -> None:
    assert cluster.run(host, "cat /proc/1/stat | cut -d' ' -f22") != boot
    assert cluster.run(host, f"systemctl is-active {unit}").strip() == "active"


@contextmanager
def rebooted(cluster: Rig, host: str, unit: str) -> Iterator[None]:
    """Reboot a host with systemctl, and wait until its unit has started by itself."""
    boot = cluster.run(host, "cat /proc/1/stat | cut -d' ' -f22")
    cluster.container(host).exec_run("systemctl reboot", detach=True)
    yield
    wait_until_running(cluster, host, unit, boot)
