"""Two load balancers and three app servers: updates in batches, and a hotfix without dead hosts."""

from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from pathlib import Path

import pytest
from tenacity import retry, retry_if_exception_type, stop_after_delay, wait_fixed

from lab.topology import Topology
from tests.lab import releases
from tests.lab.rig import APP, WORKER, Rig, Seen
from tests.lab.watched import unnoticed_at

pytestmark = pytest.mark.light

IN_PAIRS = "rolling_batch=2"
DEAD_HOSTS = ("app3", "lb2")
WITHOUT_DEAD_HOSTS = f"without={','.join(DEAD_HOSTS)}"


unnoticed = partial(unnoticed_at, "larger site")


@pytest.fixture(scope="module")
def larger() -> Iterator[Rig]:
    counts = {"lb": 2, "app": 3, "redis": 1}
    topology = Topology(f"session-test-larger{WORKER}", "trixie", counts, light=True)
    with Rig(topology).running() as rig:
        rig.deploy_well()
        yield rig


@pytest.mark.in_place
def test_app_servers_are_updated_in_batches(larger: Rig, seen: Seen, tmp_path: Path) -> None:
    with unnoticed(larger, seen, "three servers in batches of two"):
        output = larger.deploy_well(IN_PAIRS, releases.light(tmp_path / "next.jar")).output
    assert output.count("- Start: ") == 2, output
    assert len(set(larger.releases().values())) == 1
    another = releases.light(tmp_path / "another.jar")
    refused = larger.deploy(IN_PAIRS, "rolling_keep=100%", another)
    assert refused.exit_code == 1 and "or lower rolling_keep" in refused.output


@pytest.mark.sweep
@pytest.mark.in_place
def test_deploy_rolls_back_batch_of_two_failed_servers(
    larger: Rig, seen: Seen, tmp_path: Path
) -> None:
    bad = releases.light_with_fault(tmp_path / "bad.jar", "cookie")
    with unnoticed(larger, seen, "two of three fail at once"):
        failed = larger.deploy(IN_PAIRS, bad, "session_gate_timeout=2")
    assert failed.exit_code == 1
    assert "The release failed on app1 and app2." in failed.output, failed.output
    assert len(set(larger.releases().values())) == 1


@retry(stop=stop_after_delay(60), wait=wait_fixed(0.2), retry=retry_if_exception_type())
def wait_until_up(rig: Rig, name: str) -> None:
    unit = APP if name.startswith("app") else "nginx"
    assert rig.run(name, f"systemctl is-active ssh {unit}").split() == ["active", "active"]


@contextmanager
def powered_off(rig: Rig, *names: str) -> Iterator[None]:
    """Cut the power of hosts, and restore it at the end."""
    for name in names:
        rig.container(name).kill()
    try:
        yield
    finally:
        for name in names:
            rig.container(name).start()
        for name in names:
            wait_until_up(rig, name)


def test_hotfix_is_deployed_without_dead_hosts(larger: Rig, seen: Seen, tmp_path: Path) -> None:
    hotfix = releases.light(tmp_path / "hotfix.jar")
    before = larger.releases()["app3"]
    with powered_off(larger, *DEAD_HOSTS):
        refused = larger.deploy(hotfix)
        assert refused.exit_code == 1
        assert "To deploy without unreachable hosts, add --data without=" in refused.output
        with unnoticed(larger, seen, "a hotfix without dead hosts", WITHOUT_DEAD_HOSTS):
            output = larger.deploy_well(hotfix, WITHOUT_DEAD_HOSTS).output
        assert "App servers left: 2 of 3" in output and "Skips lb2:" in output
        larger.verify_well(WITHOUT_DEAD_HOSTS, only="sessions or healthy")
        assert larger.deploy_well(hotfix, WITHOUT_DEAD_HOSTS).changed == {}
    running = larger.releases()
    assert running["app3"] == before != running["app1"] == running["app2"]
    with unnoticed(larger, seen, "dead hosts are back and updated"):
        larger.deploy_well(hotfix)
    assert len(set(larger.releases().values())) == 1
    assert larger.deploy_well(hotfix).changed == {}
