"""find_updates.sh with the output of apt."""

import os
import subprocess

import pytest

from roles.engine.scripts import script_text

SIMULATED = """\
Inst libssl3 [3.0.15-1] (3.0.17-1 Debian:12.12/oldstable, Debian-Security:12/oldstable [amd64])
Inst debian-security-support [1:12] (1:13 Debian:12.12/oldstable [all]) []
Inst linux-image-6.1.0-40-amd64 (6.1.153-1 Debian-Security:12/oldstable-security [amd64])
Inst sudo [1.9.15] (1.9.16 Ubuntu:24.04/noble-updates, Ubuntu:24.04/noble-security [amd64])
Conf libssl3 (3.0.17-1 Debian-Security:12/oldstable-security [amd64])"""


def find(folder, only, apt):
    (folder / "apt-get").write_text(f"#!/bin/sh\n{apt}\n")
    (folder / "apt-get").chmod(0o755)
    variables = {"patch_updates": only, "lock_timeout": "300", "roles": "", "state": str(folder)}
    return subprocess.run(
        ["sh", "-c", script_text("find_updates", variables)],
        env={"PATH": f"{folder}:{os.environ['PATH']}"},
        capture_output=True,
        text=True,
        check=False,
    )


@pytest.mark.parametrize(
    ("only", "names"),
    [("all", "libssl3 debian-security-support sudo"), ("security", "libssl3 sudo")],
)
def test_security_updates_are_known_by_their_source(tmp_path, only, names):
    lines = find(tmp_path, only, f"echo '{SIMULATED}'").stdout.splitlines()
    assert [line.split()[1] for line in lines if line.startswith("update ")] == names.split()


def test_host_without_new_lists_does_not_count_as_up_to_date(tmp_path):
    fails = '[ "$1" != update ] || { echo "E: Failed to fetch http://a:secret@b/"; exit 100; }'
    ended = find(tmp_path, "all", fails)
    assert (ended.returncode, ended.stdout) == (1, "E: Failed to fetch http://b/\n")
