"""What an operator does with a lab's site, and what a test then looks at."""

import socket
import ssl
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from xml.etree import ElementTree

from cryptography import x509

from lab import commands
from lab.certificates import NAMES
from lab.commands import LAB_INVENTORY, Outcome
from lab.topology import PROJECT
from session_cluster.shared.cluster.paths import Paths
from tests.lab.rig import APP, Rig
from tests.lab.status_table import read_rows

REDIS_CLI = f"REDISCLI_AUTH=$(cat {Paths.redis_admin_password_file}) redis-cli"
SSHD_CONFIG = "/etc/ssh/sshd_config.d/50-cloud-init.conf"


def options(*data: str) -> list[str]:
    return [f"--data={item}" for item in data]


def session_cluster(rig: Rig, command: str, *arguments: str) -> subprocess.CompletedProcess[str]:
    """Run a command of `session-cluster` with the lab's inventory."""
    line = [str(commands.BIN / "session-cluster"), command, str(LAB_INVENTORY), *arguments]
    return commands.run_process(line, commands.lab_environment(rig.topology))


def status_rows(rig: Rig, *data: str) -> dict[str, dict]:
    """Return each host's row of `status --json`."""
    return read_rows(rig.status("--json", *options(*data)).output)


def assert_refused(outcome: Outcome, *names: str) -> None:
    """Check that a run has failed with a message that has these names."""
    assert outcome.exit_code == 1 and "Traceback" not in outcome.output, outcome.output
    for name in names:
        assert name in outcome.output, f"{name} is not in:\n{outcome.output}"


def failed_checks(report: Path) -> list[tuple[str, str]]:
    """Return the name and the message of each failure in a verification's JUnit report."""
    return [
        (case.attrib["name"].partition("[")[0], failure.text or "")
        for case in ElementTree.parse(report).iter("testcase")
        for failure in case.iter("failure")
    ]


def inventory_with(folder: Path, change: str) -> Path:
    """Write the lab's inventory, followed by Python code that changes it."""
    text = (PROJECT / LAB_INVENTORY).read_text(encoding="utf-8")
    inventory = folder / "lab.py"
    inventory.write_text(f"import sys\nsys.path.insert(0, {str(PROJECT)!r})\n{text}\n{change}\n")
    return inventory


def retire(rig: Rig, host: str) -> Outcome:
    """Retire a host that is in no inventory."""
    state = rig.topology.state
    return rig.deploy(
        f"ssh_known_hosts_file={state}/known_hosts",
        inventory=Path(rig.address(host)),
        flags=("-y", "--ssh-user", "admin", "--ssh-key", f"{state}/id_ed25519", "--sudo"),
        script="retire.py",
    )


@contextmanager
def meanwhile(rig: Rig, host: str, change: str, undo: str) -> Iterator[None]:
    """Change a host with a shell command, and undo that at the end."""
    rig.run(host, change)
    try:
        yield
    finally:
        rig.run(host, undo)


def without_sshd(rig: Rig, host: str):
    return meanwhile(rig, host, "systemctl stop ssh", "systemctl start ssh")


def with_sshd_option(rig: Rig, host: str, option: str):
    """Set an option of sshd for a while, as an operator or a cloud image would."""
    restart = "systemctl reset-failed ssh; systemctl restart ssh"
    return meanwhile(
        rig, host, f"echo '{option}' >{SSHD_CONFIG}; {restart}", f"rm {SSHD_CONFIG}; {restart}"
    )


@contextmanager
def known_with_key_of(rig: Rig, host: str, other: str | None) -> Iterator[None]:
    """Make this machine expect another host's SSH key from a host, or know none."""
    file = rig.topology.state / "known_hosts"
    known = file.read_text()
    keys = dict(line.split(maxsplit=1) for line in known.splitlines())
    del keys[rig.address(host)]
    if other:
        keys[rig.address(host)] = keys[rig.address(other)]
    file.write_text("".join(f"{address} {key}\n" for address, key in keys.items()))
    try:
        yield
    finally:
        file.write_text(known)


def log_in(rig: Rig, host: str, *options: str) -> subprocess.CompletedProcess[str]:
    """Log in to a host as its SSH user, with a new connection."""
    key, known = (rig.topology.state / name for name in ("id_ed25519", "known_hosts"))
    defaults = ["-F", "none", "-i", key, "-o", "BatchMode=yes", "-o", f"UserKnownHostsFile={known}"]
    command = ["ssh", *defaults, *options, f"admin@{rig.address(host)}", "true"]
    return subprocess.run(command, capture_output=True, text=True, timeout=30)


def login_methods(rig: Rig, host: str) -> list[str]:
    """Return the methods that a host's sshd offers when it refuses a login without a key."""
    refusal = log_in(rig, host, "-o", "PubkeyAuthentication=no").stderr
    return refusal.strip().rpartition("Permission denied ")[2].strip("().").split(",")


def existing(rig: Rig, host: str, *paths: str) -> list[str]:
    return rig.run(host, f"ls -d {' '.join(paths)} 2>/dev/null || true").split()


def owner_and_mode(rig: Rig, host: str, path: str) -> str:
    return rig.run(host, f"stat -c '%U:%G %a' {path}").strip()


def hosts_with(rig: Rig, secret: str, user: str) -> list[str]:
    """Return the hosts on which a user can read the secret in a file or in the process list."""
    files = f"grep -rlF {secret} /etc /opt /var /usr/share/{APP} /tmp /home 2>/dev/null || true"
    return [
        host.name
        for host in rig.topology.hosts
        if rig.run(host.name, files, user=user)
        or secret in rig.run(host.name, "ps axeww", user=user)
    ]


def served_certificate(rig: Rig, lb: str) -> x509.Certificate:
    """Return the certificate that a load balancer presents to visitors."""
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    with (
        socket.create_connection((rig.address(lb), 443), timeout=10) as connection,
        context.wrap_socket(connection, server_hostname=NAMES[0]) as tls,
    ):
        return x509.load_der_x509_certificate(tls.getpeercert(binary_form=True) or b"")
