"""Only the connections to Redis have a short TCP timeout."""

from shlex import join

import pytest

from session_cluster.shared.cluster.paths import Paths
from tests.lab.host_faults import UNUSED_MAC
from tests.lab.rig import APP, WORKER, Rig, wait_until

pytestmark = pytest.mark.light
SWITCH = "/proc/sys/net/ipv4/tcp_retries2"
# Connects to sshd and to Redis, the latter also as a JVM does, and then loses its packets.
CLIENT = """import os, socket, sys
host, cut = sys.argv[1:]
places = [(host, 22), (host, 6379), ("::ffff:" + host, 6379)]
ssh, *redis = lines = [socket.create_connection(place, 60) for place in places]
ssh.recv(100)
os.system(cut)
for line in lines:
    line.send(b"SSH")
for line in redis:
    try:
        line.recv(100)
    except ConnectionAbortedError:
        print("closed")
ssh.send(b"-2.0")
"""


@pytest.fixture(scope="module")
def rig():
    with Rig.of(f"session-test-tcp{WORKER}", "bookworm", servers=1, light=True).running() as rig:
        # As on a VM. These values belong to the host's own network.
        rig.run(
            "app1",
            "mount --bind /proc/sys/net /proc/sys/net && mount -o remount,bind,rw /proc/sys/net",
        )
        rig.deploy_well()
        yield rig


def test_silence_ends_the_connections_to_redis_and_no_others(rig):
    assert rig.run("app1", f"cat {SWITCH}") == "15\n"
    redis = rig.address("redis1")
    cut = f"ip neigh replace {redis} lladdr {UNUSED_MAC} nud permanent dev eth0"
    try:
        assert rig.run("app1", join(["python3", "-c", CLIENT, redis, cut])) == "closed\nclosed\n"
    finally:
        rig.run("app1", f"ip neigh del {redis} dev eth0")
    log = f"journalctl -u {Paths(APP).supervisor_unit}"
    wait_until(lambda: "the connection is closed" in rig.run("app1", log), 20)


@pytest.mark.parametrize(("own", "restored"), [("", "15\n"), ("net.ipv4.tcp_retries2 = 8", "8\n")])
def test_host_of_an_earlier_kit_gets_its_timeout_back(rig, own, restored):
    rig.run("app1", f"echo {own} >/etc/sysctl.d/10-own.conf")
    rig.run("app1", f"echo net.ipv4.tcp_retries2 = 4 >{Paths.sysctl_of_apps}; echo 4 >{SWITCH}")
    assert "app1 gets Linux's TCP timeout back" in rig.deploy_well().output
    assert rig.run("app1", f"test ! -e {Paths.sysctl_of_apps} && cat {SWITCH}") == restored
