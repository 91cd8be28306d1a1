"""Hosts that are reachable only through a bastion, here the first load balancer."""

import re
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from pathlib import Path

import pytest

from lab import commands
from lab.topology import PROJECT
from tests.lab.rig import APP, Rig

pytestmark = pytest.mark.light

BEHIND = ("app1", "app2", "redis1")
SSHD_CONFIG = "/etc/ssh/sshd_config.d/rule.conf"


@contextmanager
def sshd_with(cluster: Rig, host: str, option: str) -> Iterator[None]:
    """Add an option to a host's sshd; existing connections survive its restart."""
    cluster.run(host, f"echo '{option}' >{SSHD_CONFIG} && systemctl restart ssh")
    try:
        yield
    finally:
        cluster.run(host, f"rm {SSHD_CONFIG} && systemctl restart ssh")


def accepting_only(cluster: Rig, host: str, user: str) -> AbstractContextManager[None]:
    """Let a host's sshd accept only this user."""
    return sshd_with(cluster, host, f"AllowUsers {user}")


@pytest.fixture
def behind_bastion(cluster: Rig) -> Iterator[Rig]:
    """Yield a cluster of which this machine can reach only the load balancer."""
    with ExitStack() as stack:
        for host in BEHIND:
            stack.enter_context(accepting_only(cluster, host, f"admin@{cluster.address('lb1')}"))
        yield cluster


def inventory_with(cluster: Rig, folder: Path, option: str) -> Path:
    """Return an inventory with an SSH configuration that uses this option for hosts behind lb1."""
    config = folder / "config"
    state = cluster.topology.state
    addresses = " ".join(map(cluster.address, BEHIND))
    config.write_text(
        f"Host {cluster.address('lb1')}\n"
        "    User admin\n"
        f"    IdentityFile {state}/id_ed25519\n"
        f"    UserKnownHostsFile {state}/known_hosts\n"
        "    StrictHostKeyChecking yes\n"
        f"Host {addresses}\n"
        f"    {option.format(config=config, bastion=cluster.address('lb1'))}\n"
    )
    inventory = folder / "lab.py"
    text = (PROJECT / commands.LAB_INVENTORY).read_text(encoding="utf-8")
    inventory.write_text(
        f"import sys\nsys.path.insert(0, {str(PROJECT)!r})\n{text}\n"
        "for group in _groups.values():\n"
        f"    for _, data in group:\n        data['ssh_config_file'] = {str(config)!r}\n"
    )
    return inventory


def test_all_commands_work_through_bastion(behind_bastion: Rig, tmp_path: Path) -> None:
    inventory = inventory_with(behind_bastion, tmp_path, "ProxyJump {bastion}")
    before = behind_bastion.started()
    behind_bastion.run("app1", f"echo '# by hand' >>/etc/{APP}/application.yml")
    keys = commands.host_keys(behind_bastion.topology, inventory)
    assert keys.exit_code == 0, keys.output
    assert len(re.findall(r"SHA256:\S+ +│ known", keys.output)) == len((*BEHIND, "lb1"))
    direct = behind_bastion.deploy()
    assert direct.exit_code == 1 and "app1 refuses the login" in direct.output
    behind_bastion.deploy_well(inventory=inventory)
    after = behind_bastion.started()
    assert before["app1"] != after["app1"] and before["app2"] == after["app2"]
    running = behind_bastion.releases()["app1"]
    behind_bastion.deploy_well(f"release={running}", inventory=inventory, script="rollback.py")
    assert running in behind_bastion.status(inventory=inventory).output
    behind_bastion.deploy_well(inventory=inventory, script="unlock.py")
    verified = behind_bastion.verify_well(inventory=inventory, only="sessions")
    assert "served by app1 and app2" in verified.output


def test_deploy_refuses_sshd_with_too_few_sessions(cluster: Rig) -> None:
    with sshd_with(cluster, "app1", "MaxSessions 2"):
        refused = cluster.deploy()
    assert refused.exit_code == 1
    assert "its sshd allows 2 sessions per connection" in refused.output, refused.output


def test_deploy_and_verification_name_bastion_that_refuses_login(
    behind_bastion: Rig, tmp_path: Path
) -> None:
    inventory = inventory_with(behind_bastion, tmp_path, "ProxyJump {bastion}")
    with accepting_only(behind_bastion, "lb1", "nobody"):
        deploy = behind_bastion.deploy(inventory=inventory)
        verification = commands.verify(behind_bastion.topology, inventory=inventory)
    assert deploy.exit_code == 1 and "app1 can't be reached through the jump host" in deploy.output
    assert f"admin@{behind_bastion.address('lb1')}: Permission denied" in deploy.output
    assert verification.exit_code == 1
    assert "app1 can't be reached over SSH: admin@" in verification.output
    assert "Traceback" not in deploy.output + verification.output
