"""The README's commands on one VM, with none of the settings that make other lab tests faster."""

import pytest

from lab.commands import BIN
from lab.topology import Topology
from tests.lab.cloud_image import assert_cloud_network_works, give_cloud_listeners
from tests.lab.installed import InstalledKit, init
from tests.lab.regulars import regulars
from tests.lab.rig import CLOUD, WORKER, Rig

pytestmark = pytest.mark.archives
SITE = "production.py"


@pytest.fixture
def vm():
    small = Topology(f"session-defaults{WORKER}", "bookworm", {"app": 1}, cloud=CLOUD, memory_gb=1)
    with Rig(small).running() as rig:
        yield rig


@pytest.mark.core
def test_one_vm_gets_a_firewall_and_a_watched_release_without_editing_a_file(vm, tmp_path):
    kit = InstalledKit(BIN / "session-cluster", tmp_path)
    give_cloud_listeners(vm, "app1")
    init(kit, vm, "app1")
    assert "New firewall on " in kit.run("deploy", "-y", SITE)
    assert_cloud_network_works(vm, "app1")
    assert "contains exactly what the visitor sent" in kit.run("verify", SITE)
    assert "Nothing was changed" in kit.run("deploy", "-y", SITE)

    with regulars(vm):
        output = kit.run("deploy", "-y", SITE, "--data=release_label=next")

    assert "Watch the release" in output, output
    assert "requests failed; with the previous release, 0 of" in output, output
    assert vm.releases()["app1"].endswith("-next")
    assert "policy drop" in vm.run("app1", "nft list table inet session_cluster")
