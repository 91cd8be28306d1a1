"""Services that must not start while their packages are installed."""

import os
import subprocess
from pathlib import Path

import pytest

from roles.system.steps import without_starting


@pytest.mark.parametrize("exit_code", [0, 7])
def test_service_is_unmasked_even_if_installation_fails(tmp_path: Path, exit_code: int) -> None:
    systemctl = tmp_path / "systemctl"
    systemctl.write_text(f'#!/bin/sh\necho "$*" >>{tmp_path}/calls\n')
    systemctl.chmod(0o755)
    command = without_starting(
        f"echo installing >>{tmp_path}/calls; exit {exit_code}", ["a.service"]
    )
    path = os.environ | {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
    assert subprocess.run(["sh", "-c", command], env=path).returncode == exit_code
    masked = "--runtime --quiet a.service"
    assert (tmp_path / "calls").read_text().splitlines() == [
        *(f"mask {masked}", "installing", f"unmask {masked}"),
    ]
