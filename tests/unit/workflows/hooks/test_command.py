"""The operator's shell commands, run for real: output, exit code, time limit and cleanup."""

import logging
import os
from collections.abc import Callable
from pathlib import Path

import gevent
import pytest
from gevent.event import Event

from session_cluster.shared.hooks import command
from session_cluster.shared.hooks.command import CommandEnd, run_command

ENVIRONMENT = {"PATH": os.environ["PATH"]}
LIMIT = 20


def run(text: str, timeout: int = LIMIT, **environment: str) -> CommandEnd:
    with gevent.Timeout(3 * LIMIT):
        return run_command("before_roll", text, {**ENVIRONMENT, **environment}, timeout)


def wait_until(condition: Callable[[], object]) -> None:
    with gevent.Timeout(LIMIT):
        while not condition():
            gevent.sleep(0.01)


def is_there(process: int) -> bool:
    """Return whether a process is running; a zombie isn't."""
    try:
        state = Path(f"/proc/{process}/stat").read_text().rpartition(")")[2].split()[0]
    except OSError:
        return False
    return state != "Z"


def read_pid(file: Path) -> int:
    wait_until(lambda: file.exists() and file.read_text().endswith("\n"))
    return int(file.read_text())


def test_command_runs_in_a_shell_and_its_lines_get_a_prefix(
    caplog: pytest.LogCaptureFixture,
) -> None:
    caplog.set_level(logging.INFO, "pyinfra")
    end = run('echo "to $WHERE" && echo to the others >&2', WHERE="app1")
    assert end == CommandEnd(0, ("to app1", "to the others"))
    assert caplog.messages == ["    [before_roll] to app1", "    [before_roll] to the others"]


def test_command_output_is_shown_while_the_command_runs(
    tmp_path: Path, caplog: pytest.LogCaptureFixture
) -> None:
    caplog.set_level(logging.INFO, "pyinfra")
    go = tmp_path / "go"
    job = gevent.spawn(run, f"echo first; until [ -e {go} ]; do sleep 0.05; done")
    wait_until(lambda: caplog.messages == ["    [before_roll] first"])
    go.touch()
    assert job.get().exit_code == 0


def test_failed_command_returns_its_exit_code_and_last_lines() -> None:
    end = run("seq 9; exit 3")
    assert end == CommandEnd(3, tuple("56789"))


def test_missing_command_fails() -> None:
    end = run("no-such-command-at-all")
    assert end.exit_code == 127 and "not found" in end.lines[-1]


def test_command_output_may_be_invalid_utf_8() -> None:
    assert run(r"printf '\377\n'").lines == ("�",)


def test_command_cannot_read_from_the_terminal() -> None:
    assert run("read answer").exit_code != 0


def test_command_is_stopped_with_its_children_after_the_timeout(tmp_path: Path) -> None:
    pid_file = tmp_path / "child"
    end = run(f"sleep 600 & echo $! >{pid_file}; echo waits; wait", timeout=1)
    assert end == CommandEnd(None, ("waits",))
    wait_until(lambda: not is_there(read_pid(pid_file)))


def test_command_that_ignores_sigterm_is_killed(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(command, "EXIT_WAIT_SECONDS", 0.2)
    pid_file = tmp_path / "own"
    text = f"trap '' TERM; echo $$ >{pid_file}; while :; do sleep 0.1; done"
    assert run(text, timeout=1).exit_code is None
    wait_until(lambda: not is_there(read_pid(pid_file)))


def test_background_processes_are_stopped_when_the_command_ends(tmp_path: Path) -> None:
    pid_file = tmp_path / "child"
    assert run(f"sleep 600 & echo $! >{pid_file}").exit_code == 0
    wait_until(lambda: not is_there(read_pid(pid_file)))


def test_command_is_stopped_if_the_run_is_stopped(tmp_path: Path) -> None:
    pid_file = tmp_path / "own"
    job = gevent.spawn(run, f"echo $$ >{pid_file}; sleep 600")
    pid = read_pid(pid_file)
    job.kill(block=False)
    wait_until(lambda: not is_there(pid))


def test_command_does_not_block_other_greenlets(tmp_path: Path) -> None:
    go, done = tmp_path / "go", Event()

    def finish() -> None:
        go.touch()
        done.set()

    gevent.spawn_later(0.05, finish)
    assert run(f"until [ -e {go} ]; do sleep 0.05; done").exit_code == 0
    assert done.is_set()
