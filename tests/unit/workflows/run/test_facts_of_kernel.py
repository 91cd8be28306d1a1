"""The kernel's TCP timeout in the facts."""

import subprocess

import pytest

from roles.app.paths import AppPaths
from roles.app.steps import SENDS_AGAIN
from tests.unit.doubles.folder_host import FolderHost
from tests.unit.roles.app.test_kernel import commands


def test_facts_have_the_written_tcp_timeout(
    host: FolderHost, monkeypatch: pytest.MonkeyPatch
) -> None:
    file = host.write("etc/sysctl.conf", "")
    monkeypatch.setattr(AppPaths, "sysctl_of_apps", str(file))
    monkeypatch.setenv("PATH", f"{host.write('bin/sysctl', '#!/bin/sh').parent}:/usr/bin:/bin")
    (host.folder / "bin/sysctl").chmod(0o755)
    (command,) = commands()
    subprocess.run(["sh", "-c", command], check=True)
    assert host.facts().sends_again == SENDS_AGAIN
