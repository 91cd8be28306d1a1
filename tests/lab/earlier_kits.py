"""Run earlier versions of the kit, and this one, on the same hosts."""

import json
import os
import subprocess
from dataclasses import dataclass
from pathlib import Path

import pytest

from lab.commands import BIN
from lab.inventory import lab_groups
from lab.light import JAVA, JOURNEY
from lab.topology import PROJECT, Topology
from lab.versions import export
from session_cluster.shared.cluster.paths import Paths
from tests.lab import releases
from tests.lab.rig import CLOUD, JAVA_OPTS, Rig

ONE_VM = {"app": 1}
ONE_OF_EACH = {"lb": 1, "app": 1, "redis": 1}
TWO_SERVERS = {"lb": 1, "app": 2, "redis": 1}
CLUSTERED = "session_profile=clustered"
NO_WATCH = "watch_seconds=0"
# The inventory's data that every version reads.
CONNECTION = ("ssh_hostname", "address", "ssh_user", "ssh_key", "ssh_known_hosts_file", "_sudo")


def hosts(name, counts, light=False):
    """Return a lab in a cloud, whose hosts have room for two JVMs."""
    return Rig(Topology(name, "bookworm", counts, light=light, cloud=CLOUD, memory_gb=4))


@dataclass(frozen=True)
class Site:
    """A lab's hosts without the lab's settings, and the earlier kit that has deployed to them."""

    rig: Rig
    inventory: Path
    earlier_kit: Path

    @classmethod
    def of(cls, rig, commit, folder):
        def connection(data):
            return {key: data[key] for key in CONNECTION if key in data}

        lines = (
            f"{group} = {[(name, connection(data)) for name, data in members]}\n"
            for group, members in lab_groups(rig.topology).items()
        )
        (folder / "site.py").write_text("".join(lines))
        return cls(rig, folder / "site.py", export(commit, folder / "earlier"))

    def release(self, name):
        """Return the setting that deploys a release; the same name gives the same release."""
        make = releases.light if self.rig.topology.light else releases.release
        return make(self.inventory.with_name(name))

    def run_earlier(self, script, *data):
        return self._run(self.earlier_kit, script, data)

    def run(self, script, *data):
        return self._run(PROJECT, script, data)

    def _run(self, kit, script, data):
        """Run a version of the kit, which must succeed; its modules come before this checkout's."""
        light = (f"java_command={JAVA}", f"journey={json.dumps(JOURNEY)}")
        data = (JAVA_OPTS, "smoke_timeout=60", *(light if self.rig.topology.light else ()), *data)
        command = [BIN / "pyinfra", "-y", self.inventory, script]
        command += [f"--data={each}" for each in data]
        environment = {**os.environ, "PYTHONPATH": str(kit)}
        ended = subprocess.run(command, cwd=kit, env=environment, capture_output=True, text=True)
        assert ended.returncode == 0, ended.stdout + ended.stderr
        return ended.stdout + ended.stderr

    def back_up_with_earlier_kit(self, *data):
        """Return the setting that restores the new backup."""
        folder = self.inventory.with_name("backups")
        self.run_earlier("backup.py", f"backup_folder={folder}", *data)
        (file,) = folder.glob("*.tar")
        return f"backup={file}"

    def lose_sessions(self):
        admin = f"REDISCLI_AUTH=$(cat {Paths.redis_admin_password_file}) redis-cli"
        self.rig.run("redis1", f"{admin} del {' '.join(self.rig.session_keys())}")
        assert self.rig.session_keys() == set()

    def assert_earlier_kit_stops(self, *data):
        """Check that a kit of the formats 1 or 2 leaves the upgraded hosts' apps alone."""
        started = self.rig.started()
        with pytest.raises(AssertionError, match=r"is in use by java|step: Is a directory"):
            self.run_earlier("deploy.py", *data)
        assert self.rig.started() == started
