"""Hosts that boot before their network is available, as with slow DHCP."""

from collections.abc import Iterator

import pytest
from tenacity import retry, retry_if_exception_type, stop_after_delay, wait_fixed

from tests.lab.host_faults import wait_until_ready, wait_until_running
from tests.lab.rig import APP, Rig

pytestmark = [pytest.mark.light, pytest.mark.one_server]

HOSTS = {"lb1": "nginx", "app1": APP, "redis1": "redis-server"}
# Long after systemd's default limit of five starts would have stopped the retries.
LATE_SECONDS = 8
SCRIPT = f"""#!/bin/sh
case $1 in
take)
    ip -o address show dev eth0 scope global | awk '{{ print $4 }}' >/run/addresses
    ip route show default >/run/route
    ip address flush dev eth0 scope global
    ;;
give)
    sleep {LATE_SECONDS}
    while read -r address; do ip address add "$address" dev eth0; done </run/addresses
    read -r route </run/route
    ip route add $route
    ;;
esac
"""
REMOVE_ADDRESSES_UNIT = """[Unit]
DefaultDependencies=no
Before=sysinit.target
[Service]
Type=oneshot
ExecStart=/usr/local/sbin/network take
[Install]
WantedBy=sysinit.target
"""
RESTORE_ADDRESSES_UNIT = """[Service]
ExecStart=/usr/local/sbin/network give
[Install]
WantedBy=multi-user.target
"""
FILES = {
    "/usr/local/sbin/network": SCRIPT,
    "/etc/systemd/system/network-take.service": REMOVE_ADDRESSES_UNIT,
    "/etc/systemd/system/network-give.service": RESTORE_ADDRESSES_UNIT,
}


@pytest.fixture
def late_network(cluster: Rig) -> Iterator[Rig]:
    """Yield a cluster whose hosts get their addresses late after each boot."""
    try:
        for host in HOSTS:
            for path, text in FILES.items():
                cluster.run(host, f"cat >{path} <<'END'\n{text}END\nchmod 755 {path}")
            cluster.run(host, "systemctl enable -q network-take network-give")
        yield cluster
    finally:
        for host in HOSTS:
            cluster.run(host, "systemctl disable -q network-take network-give")
            cluster.run(host, f"rm -f {' '.join(FILES)}; systemctl daemon-reload")


@retry(stop=stop_after_delay(60), wait=wait_fixed(0.2), retry=retry_if_exception_type())
def wait_until_serving(cluster: Rig) -> None:
    cluster.serves()


def test_services_start_by_themselves_once_network_is_available(late_network: Rig) -> None:
    boots = {host: late_network.run(host, "cat /proc/1/stat | cut -d' ' -f22") for host in HOSTS}
    for host in HOSTS:
        late_network.container(host).exec_run("systemctl reboot", detach=True)
    for host, unit in HOSTS.items():
        wait_until_running(late_network, host, unit, boots[host])
    wait_until_ready(late_network, "app1")
    wait_until_serving(late_network)
    for host in HOSTS:
        address = late_network.run(host, "getent ahostsv4 $(hostname) | cut -d' ' -f1 | uniq")
        assert address == "127.0.1.1\n", f"{host}: {address}"
    # Redis was started before its address existed, which is the case under test.
    assert int(late_network.run("redis1", "systemctl show -p NRestarts --value redis-server")) > 0
    late_network.verify_well(only="ports or sessions")
