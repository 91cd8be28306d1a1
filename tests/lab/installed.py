"""Install the kit as a package, and use it like a pipeline: without HOME, SSH agent or terminal."""

import os
import subprocess
import sys
from dataclasses import dataclass
from pathlib import Path
from time import monotonic

import pytest

from lab.commands import BIN
from lab.topology import PROJECT
from tests.lab.agreement import note_run
from tests.lab.rig import APP, JAR_BOOT4, Rig

PIP = [sys.executable, "-m", "pip", "--quiet", "--disable-pip-version-check"]
UV = [BIN / "uv", "pip", "install", "--quiet", "--system-certs"]
REQUIREMENTS = PROJECT / "requirements.txt"


@dataclass(frozen=True)
class InstalledKit:
    """The command of an installed kit, and the folder in which it is used."""

    command: Path
    folder: Path

    @classmethod
    def installed_in(cls, folder: Path) -> "InstalledKit":
        """Return the kit that `install` puts into a folder."""
        return cls(folder / "Application Support/bin/session-cluster", folder / "100% my site")

    def run(self, *arguments: str, exit_code: int = 0, **environment: str) -> str:
        """Run the command and return its output."""
        # At least as long as on macOS.
        temporary = self.folder.parent / "var/folders/zz/zyxvpxvq6csfxvn_n0000000000000/T"
        temporary.mkdir(parents=True, exist_ok=True)
        began = monotonic()
        ended = subprocess.run(
            [self.command, *arguments],
            cwd=self.folder,
            env={"PATH": os.environ["PATH"], "TMPDIR": str(temporary), **environment},
            stdin=subprocess.DEVNULL,
            start_new_session=True,
            capture_output=True,
            text=True,
            check=False,
        )
        output = ended.stdout + ended.stderr
        print(output)
        note_run(output, ended.returncode, began, self.folder)
        assert ended.returncode == exit_code, output
        assert "Traceback" not in output
        return output


def build_wheel(folder: Path) -> Path:
    """Build the package of this checkout."""
    build = [*PIP, "wheel", "--no-deps", "--no-build-isolation", "--wheel-dir", folder, PROJECT]
    subprocess.run(build, check=True)
    (wheel,) = folder.glob("*.whl")
    return wheel


def install(folder: Path, is_pinned: bool = True) -> InstalledKit:
    """Install the package with its dependencies only, and return it with an empty folder.

    Unless it `is_pinned`, it gets the newest versions that it allows, as with the README's command.
    """
    kit = InstalledKit.installed_in(folder)
    environment = kit.command.parents[1]
    subprocess.run([sys.executable, "-m", "venv", "--without-pip", environment], check=True)
    constraints = ["--constraints", REQUIREMENTS] if is_pinned else []
    subprocess.run([*UV, "--python", environment, *constraints, build_wheel(folder)], check=True)
    kit.folder.mkdir()
    return kit


def folder_of_lab(rig: Rig, folders: pytest.TempPathFactory) -> Path:
    """Return a new folder for the user's files, or the one that a kept lab has."""
    link = rig.topology.state / "folder"
    if not link.is_symlink():
        link.symlink_to(folders.mktemp("user"))
    return link.resolve()


def add_lab_settings(kit: InstalledKit, *more: str) -> None:
    """Add the settings that make tests faster to those that `init` has written."""
    lab = (PROJECT / "group_data/lab.py").read_text(encoding="utf-8")
    with (kit.folder / "group_data/production.py").open("a") as settings:
        settings.write("\n".join([lab, *more]))


def init(kit: InstalledKit, rig: Rig, *names: str, exit_code: int = 0) -> str:
    """Run `init` for the sample app on these VMs, with the answers that the README names."""
    hosts = [f"--host=admin@{rig.visible_address(name)}" for name in names]
    key = f"--ssh-key={rig.topology.state}/id_ed25519.pub"
    app = [f"--jar={PROJECT / JAR_BOOT4}", f"--name={APP}"]
    return kit.run("init", *app, *hosts, key, "--add-host-keys", exit_code=exit_code)
