"""The baseline of sshd and kernel settings: enforced, removed, and reverted if it blocks logins."""

import subprocess
from collections.abc import Iterator

import pytest
from tenacity import retry, stop_after_delay, wait_fixed

from session_cluster.shared.cluster.paths import Paths
from tests.lab.rig import Rig
from tests.lab.settled import Settled

BASELINE_ON = "baseline=true"
OPERATOR_CONFIG = "/etc/ssh/sshd_config.d/50-cloud-init.conf"
BASELINE_FILES = (
    Paths.sshd_baseline,
    Paths.kernel_baseline,
    Paths.kernel_before,
    Paths.baseline_trial_file,
)
KEYS = "/home/admin/.ssh/authorized_keys"
LIST_BASELINE_FILES = f"ls {' '.join([*BASELINE_FILES])} 2>/dev/null || true"


def log_in(rig: Rig, name: str, *options: str) -> subprocess.CompletedProcess[str]:
    """Log in to a host as its SSH user, with a new connection."""
    key = str(rig.topology.state / "id_ed25519")
    known = rig.topology.state / "known_hosts"
    defaults = ["-F", "none", "-i", key, "-o", "BatchMode=yes", "-o", f"UserKnownHostsFile={known}"]
    command = ["ssh", *defaults, *options, f"admin@{rig.address(name)}", "true"]
    return subprocess.run(command, capture_output=True, text=True, timeout=30)


def login_methods(rig: Rig, name: str) -> str:
    """Return the login methods that a host's sshd lists when it refuses a login without a key."""
    refused = log_in(rig, name, "-o", "PubkeyAuthentication=no").stderr
    return refused.strip().rpartition("Permission denied ")[2]


@retry(stop=stop_after_delay(30), wait=wait_fixed(0.2))
def wait_until_login_works(rig: Rig, name: str) -> None:
    log_in(rig, name).check_returncode()


def set_sshd_option(rig: Rig, option: str) -> None:
    """Set an sshd option on app1, as an operator or a cloud image would."""
    rig.run("app1", f"echo '{option}' >{OPERATOR_CONFIG} && systemctl restart ssh")


def restored_afterwards(rig: Rig) -> Iterator[Rig]:
    """Yield the lab, and remove a test's sshd options from app1 at the end."""
    yield rig
    rig.run("app1", f"chmod 0600 {KEYS}; rm -f {OPERATOR_CONFIG}; systemctl restart ssh")


@pytest.fixture
def rig(either: Settled) -> Iterator[Rig]:
    """Yield a cluster whose hosts have no baseline."""
    yield from restored_afterwards(either.after_a_deploy())


def test_baseline_is_enforced_and_removed_completely(rig: Rig) -> None:
    set_sshd_option(rig, "PasswordAuthentication yes")
    assert login_methods(rig, "app1") == "(publickey,password)."
    assert rig.deploy_well(BASELINE_ON).changes == len(rig.topology.hosts)
    assert login_methods(rig, "app1") == "(publickey)."
    assert "sshd uses all" in rig.verify_well(BASELINE_ON, only="baseline").output
    assert rig.deploy_well(BASELINE_ON).changed == {}
    rig.deploy_well()
    assert login_methods(rig, "app1") == "(publickey,password)."
    leftovers = {host.name: rig.run(host.name, LIST_BASELINE_FILES) for host in rig.topology.hosts}
    assert not any(leftovers.values()), leftovers


def test_host_reverts_baseline_that_blocks_ssh_logins(rig: Rig) -> None:
    # The baseline's StrictModes makes sshd reject this key, because others can write the file.
    set_sshd_option(rig, "StrictModes no")
    rig.run("app1", f"chmod 0666 {KEYS}")
    failed = rig.deploy(BASELINE_ON)
    assert failed.exit_code == 1
    assert "The host reverts the change within" in failed.output
    # Revert at once instead of waiting for the host's timer.
    rig.run("app1", "systemctl start session-cluster-trial-baseline.service")
    wait_until_login_works(rig, "app1")
    assert rig.run("app1", LIST_BASELINE_FILES) == ""


@pytest.mark.parametrize(
    ("option", "message"),
    [
        ("Nonsense yes", "sshd's configuration is invalid and was not changed"),
        ("AllowUsers nobody", f"sshd has not loaded the latest changes of {OPERATOR_CONFIG}"),
    ],
)
def test_baseline_is_refused_with_invalid_or_unloaded_sshd_config(
    rig: Rig, option: str, message: str
) -> None:
    rig.run("app1", f"echo '{option}' >{OPERATOR_CONFIG}")
    failed = rig.deploy(BASELINE_ON)
    assert failed.exit_code == 1
    assert message in failed.output
    assert rig.run("app1", f"ls {Paths.sshd_baseline} 2>/dev/null || true") == ""
