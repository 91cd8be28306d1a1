"""Certificates in backups: a restore adds those that a load balancer has lost."""

import os
import subprocess
from pathlib import Path

import pytest

from roles.engine.steps.lock import new_lock
from tests.unit.doubles.shell_scripts import text_of_script

LOCK = new_lock("restore")


class LoadBalancer:
    """A folder that has the certificates of certbot and of the kit, like a load balancer."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.secrets = folder, folder / "nginx"
        self.kit_key, self.live = self.secrets / "shop.pem", folder / "certbot/live/shop"
        self.archive, self.renewal = folder / "certbot/archive/shop", folder / "certbot/shop.conf"
        for path in (self.secrets, self.live, self.archive):
            path.mkdir(parents=True)
        self.kit_key.write_text("key")
        self.kit_key.chmod(0o600)
        (self.archive / "cert1.pem").write_text("certificate")
        (self.live / "cert.pem").symlink_to("../../archive/shop/cert1.pem")
        (folder / "lock").write_text(LOCK.text())

    def run(self, script: str, **variables: str) -> subprocess.CompletedProcess[str]:
        """Run one of the kit's scripts on the folder."""
        paths = " ".join(map(str, (self.kit_key, self.live, self.archive, self.renewal)))
        return subprocess.run(
            ["sh", "-s"],
            input=text_of_script(script, {"paths": paths, **variables}),
            capture_output=True,
            text=True,
            env=os.environ,
            timeout=20,
        )

    def restore(self, copy: str) -> str:
        """Restore a copy and return the output."""
        result = self.run(
            "restore_certificates",
            copy=copy,
            nginx_secrets=str(self.secrets),
            state=str(self.folder / "state"),
            busy_timeout="1",
            lock_file=str(self.folder / "lock"),
            lock_id=LOCK.id,
        )
        assert result.returncode == 0, result.stdout + result.stderr
        return result.stdout


@pytest.fixture
def lb(tmp_path: Path) -> LoadBalancer:
    return LoadBalancer(tmp_path)


def test_restore_adds_only_missing_certificates(lb: LoadBalancer) -> None:
    copy = lb.run("give_certificates").stdout
    assert lb.restore(copy) == "no certificate is missing\n"
    subprocess.run(["rm", "-r", lb.secrets, lb.live], check=True)
    (lb.archive / "cert1.pem").write_text("a newer one")
    assert lb.restore(copy) == f"restored {lb.kit_key}\nrestored {lb.live}\n"
    assert (lb.kit_key.read_text(), lb.kit_key.stat().st_mode & 0o777) == ("key", 0o600)
    assert lb.secrets.stat().st_mode & 0o777 == 0o700
    assert (lb.live / "cert.pem").read_text() == "a newer one"


@pytest.mark.parametrize("link_is_left", [False, True])
def test_key_behind_a_symlink_is_restored_as_a_private_file(lb, link_is_left):
    target = lb.kit_key.rename(lb.folder / "privkey1.pem")
    target.chmod(0o644)
    lb.kit_key.symlink_to(target)
    copy = lb.run("give_certificates").stdout
    target.unlink()
    if not link_is_left:
        lb.kit_key.unlink()
    assert lb.restore(copy) == f"restored {lb.kit_key}\n"
    assert (lb.kit_key.read_text(), lb.kit_key.stat().st_mode & 0o777) == ("key", 0o600)
    links = [each.readlink() for each in lb.secrets.iterdir() if each.is_symlink()]
    assert links == [target] * link_is_left


def test_backup_fails_without_certificates(lb: LoadBalancer) -> None:
    subprocess.run(["rm", "-r", lb.secrets, lb.live, lb.archive], check=True)
    result = lb.run("give_certificates")
    assert result.returncode == 1 and result.stdout.startswith("found no certificate in ")
