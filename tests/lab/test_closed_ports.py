"""One VM that also has a mail server shows a stranger only that server, SSH and nginx.

app1 is the VM, and app2 the stranger.
"""

from contextlib import contextmanager

import pytest

from lab.topology import Topology
from lab.visitor_threads import VisitorThreads
from tests.lab import releases
from tests.lab.inventories import with_hosts
from tests.lab.other_service import MAIL_PORT, start_mail_server
from tests.lab.rig import STICKY, Rig, wait_until

pytestmark = pytest.mark.thorough

DEFAULT = "firewall=auto"
PUBLIC = {22, MAIL_PORT, 80}
APP_AND_REDIS = {8080, 18080, 6379}


@pytest.fixture(scope="module")
def rig():
    topology = Topology("story-closed-ports", "bookworm", {"app": 2}, light=True, bare=1)
    with Rig(topology).running() as rig:
        yield rig


@pytest.fixture(scope="module")
def one_vm(tmp_path_factory):
    return with_hosts(tmp_path_factory.mktemp("site"), "app1")


def listening(rig):
    sockets = rig.run("app1", "cat /proc/net/tcp /proc/net/tcp6").splitlines()
    rows = (line.split() for line in sockets)
    return {int(row[1].rpartition(":")[2], 16) for row in rows if row[3] == "0A"}


def reached(rig, ports):
    connect = f"timeout 1 bash -c ': </dev/tcp/{rig.address('app1')}/'$port 2>/dev/null"
    script = f"for port in {' '.join(map(str, ports))}; do {connect} && echo $port & done; wait"
    return set(map(int, rig.run("app2", script).split()))


@contextmanager
def never_reached(rig):
    found = set()
    with VisitorThreads() as threads:
        threads.repeat(lambda: found.update(reached(rig, APP_AND_REDIS | {MAIL_PORT})), 0.1)
        yield
    assert found == {MAIL_PORT}


def test_ports_are_closed_at_every_step_of_a_failed_first_deploy(rig, one_vm, tmp_path):
    start_mail_server(rig, "app1")
    broken = releases.light_that_answers_500(tmp_path / "broken.jar")
    with never_reached(rig):
        failed = rig.deploy(DEFAULT, broken, inventory=one_vm)
    assert failed.exit_code == 1 and "No general firewall on app1" in failed.output
    assert 6379 in listening(rig)
    assert reached(rig, listening(rig)) <= PUBLIC


def test_good_deploy_shows_only_the_public_ports(rig, one_vm):
    with never_reached(rig):
        rig.deploy_well(DEFAULT, inventory=one_vm)
    rig.serves()
    assert listening(rig) >= {8080, 6379}
    assert reached(rig, listening(rig)) == PUBLIC
    rig.verify_well(DEFAULT, inventory=one_vm, only="firewall")
    assert rig.deploy_well(DEFAULT, inventory=one_vm).changed == {}


def test_ports_stay_closed_through_a_swap_and_a_reboot(rig, one_vm):
    with never_reached(rig):
        rig.deploy_well(DEFAULT, STICKY, inventory=one_vm)
        rig.container("app1").restart()
        wait_until(lambda: listening(rig) >= {80, 6379, 18080})
    assert reached(rig, listening(rig)) == PUBLIC - {MAIL_PORT}


def test_firewall_open_admits_the_stranger_to_one_port(rig, one_vm):
    start_mail_server(rig, "app1")
    opened = f'firewall_open={{"18080": ["{rig.address("app2")}"]}}'
    rig.deploy_well(DEFAULT, STICKY, opened, inventory=one_vm)
    assert reached(rig, listening(rig)) == PUBLIC | {18080}


def test_firewall_off_removes_the_filter(rig, one_vm):
    rig.deploy_well(STICKY, inventory=one_vm)
    assert 6379 in reached(rig, listening(rig))
    assert rig.run("app1", "nft list tables inet; find /etc/session-cluster -type f") == ""
