"""Scripts that change hosts do nothing if their run has lost the deploy lock."""

import fcntl
import os
import shutil
from pathlib import Path
from subprocess import PIPE, CompletedProcess, Popen
from uuid import uuid4

import pytest

from roles.engine.steps.lock import LOST, new_lock
from tests.unit.doubles.held_lock import HELD, hold_lock
from tests.unit.doubles.role import PROJECT
from tests.unit.doubles.shell_scripts import text_of_script
from tests.unit.roles.system.test_package_lists_script import wait_until_exists
from tests.unit.workflows.scripts.test_script_variables import NAMES, used

READ_ONLY = {
    "addresses",
    "ask_spring",
    "connections",
    "entries",
    "files",
    "find_classes",
    "give",
    "give_certificates",
    "give_sessions",
    "give_static",
    "app_user",
    "survey",
    "try_nginx",
    "has_rebooted",
    "folder_storage",
    "list_migrations",
    "lock_holder",
    "packet_filter",
    "past_runs",
    "redis_ca",
    "redis_password",
    "redis_secrets",
    "request_pages",
    "stream_log",
    "facts",
}
# Takes and frees the lock itself.
LOCKING = {"lock"}
# Writes to a folder of its own, which is ignored until a restore has the lock.
RECEIVING = {"receive_sessions"}
# Run after the run that started them has released the lock.
BACKGROUND = {"archive", "delete_copies_later", "write_metrics"}
# Write what no other run depends on: apt's lists, and the result of a backup.
NOTING = {"find_updates", "note_backup"}
STEPS = {path.stem for path in PROJECT.glob("roles/agent/*steps/[a-z]*.py")}
# New scripts belong here, unless they are added above.
CHANGING = sorted({*NAMES, *STEPS} - READ_ONLY - LOCKING - RECEIVING - BACKGROUND - NOTING)
# Commands that a script can call before it has checked the lock; PATH contains no others.
HARMLESS = ("cat", "date", "dirname", "flock", "grep", "mkdir", "mktemp", "renice", "rm", "sh")
REFUSED = 3


class Sandbox:
    """A folder with all the paths that a script uses, and only harmless commands in PATH."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.lock = folder / "state/lock"
        self.step = hold_lock(self.lock.parent)
        (folder / "bin").mkdir()
        for name in HARMLESS:
            found = shutil.which(name)
            assert found
            (folder / "bin" / name).symlink_to(found)

    def start(self, script: str, **given: str) -> Popen[str]:
        """Start a script that finds all its paths in this folder."""
        paths = {name: str(self.folder / name) for name in used(script)}
        text = text_of_script(script, {**paths, **self.step, "action": "apply", **given})
        environment = {"PATH": str(self.folder / "bin"), "TMPDIR": str(self.folder)}
        # With the agent's program, a script can be too long for an argument.
        file = self.folder / "bin" / f"{uuid4()}.sh"
        file.write_text(text)
        command = ["/bin/sh", file]
        return Popen(command, env=environment, stdout=PIPE, stderr=PIPE, text=True)

    def run(self, script: str, **given: str) -> CompletedProcess[str]:
        """Run a script and return its result."""
        with self.start(script, **given) as started:
            stdout, stderr = started.communicate(timeout=20)
        return CompletedProcess(script, started.returncode, stdout, stderr)

    def files(self) -> dict[str, bytes]:
        paths = (path for path in self.folder.rglob("*") if path.is_file())
        found = {str(path.relative_to(self.folder)): path.read_bytes() for path in paths}
        return {name: content for name, content in found.items() if not name.startswith("bin/")}


@pytest.fixture
def sandbox(tmp_path: Path) -> Sandbox:
    return Sandbox(tmp_path)


@pytest.mark.parametrize("script", CHANGING)
@pytest.mark.parametrize("lost", ["to another run", "by unlock.py"])
def test_script_changes_nothing_if_the_lock_is_lost(
    sandbox: Sandbox, script: str, lost: str
) -> None:
    assert "\nwait_for_other_runs" in text_of_script(script, {}), "it would change this machine"
    other = new_lock(HELD.what).id
    if lost == "to another run":
        refused = sandbox.run(script, lock_id=other)
    else:
        refused = sandbox.run(script, lock_file=str(sandbox.lock.with_name("none")))
    assert (refused.stdout, refused.stderr) == (f"{LOST}\n", "")
    assert refused.returncode == REFUSED
    assert sandbox.files() == {"state/lock": f"{HELD.text()}\n".encode(), "state/step": b""}


def test_lock_is_checked_after_the_wait_for_another_runs_step(sandbox: Sandbox) -> None:
    flock, marker = sandbox.folder / "bin/flock", sandbox.folder / "waits"
    flock.unlink()
    flock.write_text(f'#!/bin/sh\n: >{marker}\nexec {shutil.which("flock")} "$@"\n')
    flock.chmod(0o755)
    with sandbox.lock.with_name("step").open("a") as step:
        fcntl.flock(step, fcntl.LOCK_EX)
        waiting = sandbox.start("command", command="echo it ran; false", busy_timeout="20")
        wait_until_exists(marker)
        sandbox.lock.unlink()
    assert waiting.communicate(timeout=20) == (f"{LOST}\n", "")


def test_step_times_out_while_another_runs_step_is_running(sandbox: Sandbox) -> None:
    with sandbox.lock.with_name("step").open("a") as step:
        fcntl.flock(step, fcntl.LOCK_EX)
        result = sandbox.run("command", command="true", busy_timeout="0")
    assert result.stdout.startswith("a step of another run is still running on this host after 0 s")


@pytest.mark.parametrize(
    ("last_command", "exit_code", "output"), [("true", 0, ""), ("false", 1, "out\nerr\n")]
)
def test_pyinfra_command_prints_its_output_only_if_it_fails(
    sandbox: Sandbox, last_command: str, exit_code: int, output: str
) -> None:
    result = sandbox.run("command", command=f"echo out; echo err >&2; {last_command}")
    assert (result.returncode, result.stdout, result.stderr) == (exit_code, output, "")


def test_background_process_does_not_block_the_next_step(sandbox: Sandbox) -> None:
    pipe = sandbox.folder / "ends"
    os.mkfifo(pipe)
    assert sandbox.run("command", command=f"read -r end <{pipe} &").returncode == 0
    assert sandbox.run("command", command="true", busy_timeout="0").returncode == 0
    pipe.write_text("end\n")
