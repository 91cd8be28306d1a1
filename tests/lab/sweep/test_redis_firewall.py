"""Redis is open only to the site's servers, through failed swaps and servers that come and go."""

import pytest

from tests.lab import knocking, releases
from tests.lab.interrupting import killed_at
from tests.lab.inventories import with_hosts
from tests.lab.rig import STICKY, Rig

pytestmark = pytest.mark.sweep
FIREWALL = "firewall=auto"


@pytest.fixture(scope="module")
def rig():
    with Rig.of("sweep-redis-firewall", "bookworm", light=True).running() as rig:
        yield rig


def redis_clients(rig):
    ports = {"redis": 6379}
    tried = knocking.ways(rig, ["lb1", "app1", "app2"], ["redis1"], ports)
    return {source for source, *_ in knocking.open_ways(rig, tried, ports)}


def test_new_redis_host_has_its_firewall_after_a_failed_swap(rig, tmp_path):
    rig.deploy_well(FIREWALL, STICKY, inventory=with_hosts(tmp_path, "lb1", "app1", "app2"))
    broken = releases.light_that_answers_500(tmp_path / "broken.jar")
    assert rig.deploy(FIREWALL, broken).exit_code == 1
    assert redis_clients(rig) == {"app1", "app2"}


def test_rotation_after_a_killed_swap_advises_the_deploy_that_it_needs(rig):
    assert killed_at(rig, "Run the health checks", FIREWALL)
    rig.deploy_well(script="unlock.py")
    refused = rig.deploy(FIREWALL, script="rotate.py")
    assert refused.exit_code == 1 and "deploy first" in refused.output
    assert STICKY not in refused.output
    rig.deploy_well(FIREWALL)
    rig.deploy_well(FIREWALL, script="rotate.py")


@pytest.mark.parametrize("script", ["rollback.py", "drain.py", "rotate.py"])
def test_redis_is_closed_to_a_removed_server_until_it_returns(rig, tmp_path, script):
    data = [FIREWALL]
    if script == "rollback.py":
        data.append(f"release={rig.slots()['active']['revision']}")
        rig.deploy_well(FIREWALL, releases.light(tmp_path / "next.jar"))
    if script == "drain.py":
        # The removed server still has the `sticky` slot of the first deploy.
        data.append("allow_session_loss=true")
    smaller = with_hosts(tmp_path, "lb1", "app1", "redis1")
    rig.deploy_well(*data, script=script, inventory=smaller)
    assert redis_clients(rig) == {"app1"}
    rig.verify_well(FIREWALL, inventory=smaller, only="firewall")
    rig.deploy_well(*data, script=script)
    assert redis_clients(rig) == {"app1", "app2"}
    rig.verify_well(FIREWALL, only="firewall")
