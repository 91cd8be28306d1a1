"""Uploads to app servers, which don't need space in /tmp."""

import os
import subprocess
from pathlib import Path

import pytest
from pyinfra.api.command import FileUploadCommand, FunctionCommand

from roles.app.steps import incoming_file
from roles.engine.scripts import ScriptResult
from roles.engine.steps import changes
from roles.engine.steps.transfers import upload
from tests.unit.doubles.environments import APP1, app_settings
from tests.unit.doubles.role import OneRole


def test_upload_uses_private_folder_next_to_releases(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    run, sent = OneRole(app_settings(), {APP1: None}), {}

    def run_script(host, script, variables, timeout=None) -> ScriptResult:
        sent[script.name] = variables
        return ScriptResult(True, [])

    monkeypatch.setattr(changes, "run_script", run_script)
    host = run.host(APP1)
    home = tmp_path / "site"
    executed: list[str] = []
    for command in upload(run, tmp_path / "site.jar", incoming_file(run, "jar"), run.paths.uploads):
        if isinstance(command, FileUploadCommand):
            assert command.dest.startswith("/opt/image-studio/releases/incoming-")
            temporary = Path(command.remote_temp_filename.replace("/opt/image-studio", str(home)))
            (folder,) = home.iterdir()
            assert temporary.parent == folder and folder.stat().st_mode & 0o777 == 0o700
            temporary.write_bytes(b"site")
            continue
        assert isinstance(command, FunctionCommand) and command.execute(host.state, host, {})
        step = sent["command"]["command"].replace("/opt/image-studio", str(home))
        if not executed:
            # Left by a run that was interrupted during its upload.
            (home / ".upload-another").mkdir(parents=True)
        environment = os.environ | {"SUDO_UID": str(os.getuid())}
        subprocess.run(["sh", "-c", step], env=environment, check=True)
        executed.append(step)
    assert list(home.iterdir()) == []
    assert '-o "${SUDO_UID:-0}"' in executed[0]
