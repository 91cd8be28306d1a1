"""Changes on trial are kept by confirm.sh or reverted by the host's timer, never both."""

import os
import subprocess
from collections.abc import Iterator
from pathlib import Path

import pytest
from tenacity import retry, retry_if_result, stop_after_delay, wait_fixed

from tests.unit.doubles.held_lock import hold_lock
from tests.unit.doubles.role import PROJECT
from tests.unit.doubles.shell_scripts import text_of_script

# The timer is a background process, which `systemctl stop` kills.
SYSTEMD_RUN = """#!/bin/sh
for argument; do case "$argument" in --on-active=*) after=${argument#*=} ;; esac; done
while [ "$1" != /bin/sh ]; do shift; done
setsid sh -c 'sleep "$0"; "$@"' "$after" "$@" >/dev/null 2>&1 &
echo $! >"$HOST/timer"
# On a busy machine, setsid may not have made the process group yet.
while kill -0 $! && ! kill -0 -$!; do sleep 0.01; done 2>/dev/null
"""
SYSTEMCTL = """#!/bin/sh
[ "$1 $2" != "stop session-cluster-trial-rules.timer" ] ||
    { kill -- "-$(cat "$HOST/timer")" && echo stopped >"$HOST/timer"; } 2>/dev/null
[ "$1" = stop ]
"""


class TrialHost:
    """A folder that stands in for a host; the change on trial rewrites its file `rules`."""

    def __init__(self, folder: Path) -> None:
        self.folder, self.trial = folder, folder / "run/rules"
        for name, text in {"systemd-run": SYSTEMD_RUN, "systemctl": SYSTEMCTL}.items():
            (folder / name).write_text(text)
            (folder / name).chmod(0o755)
        self.rules = folder / "rules"
        self.rules.write_text("old")

    def run(self, text: str) -> subprocess.CompletedProcess[str]:
        path = f"{self.folder}:{os.environ['PATH']}"
        environment = {"PATH": path, "HOST": str(self.folder)}
        command = ["sh", "-c", text]
        return subprocess.run(
            command,
            cwd=PROJECT / "roles",
            env=environment,
            capture_output=True,
            text=True,
            timeout=20,
        )

    def begin(self, seconds: float, keep: str = "echo kept >>{rules}") -> None:
        """Begin a trial, and make the change."""
        revert = f"printf old >{self.rules}"
        begin = f"begin_trial {self.trial} {seconds} '{revert}' '{keep.format(rules=self.rules)}'"
        parts = ". engine/scripts/parts/common.sh\n. engine/scripts/parts/reverting.sh"
        result = self.run(f"trial={self.trial}\n{parts}\n{begin}\nprintf new >{self.rules}")
        assert result.returncode == 0, result.stderr

    def confirm(self) -> subprocess.CompletedProcess[str]:
        variables = {"trial": str(self.trial), **hold_lock(self.folder / "state")}
        return self.run(text_of_script("confirm", variables))

    def stop_timer(self) -> None:
        self.run("systemctl stop session-cluster-trial-rules.timer")


@pytest.fixture
def host(tmp_path: Path) -> Iterator[TrialHost]:
    host = TrialHost(tmp_path)
    yield host
    host.stop_timer()


def test_confirmed_change_is_kept_and_its_timer_stopped(host: TrialHost) -> None:
    host.begin(60)
    assert host.confirm().returncode == 0
    assert host.rules.read_text() == "newkept\n"
    assert list(host.trial.parent.iterdir()) == []
    assert (host.folder / "timer").read_text() == "stopped\n"


def test_unconfirmed_change_is_reverted_and_later_refused(host: TrialHost) -> None:
    host.begin(0.2)

    @retry(
        retry=retry_if_result(lambda text: text != "old"),
        stop=stop_after_delay(10),
        wait=wait_fixed(0.05),
    )
    def wait_until_reverted() -> str:
        return host.rules.read_text()

    wait_until_reverted()
    late = host.confirm()
    assert late.returncode == 1
    assert "the host reverted the change" in late.stdout
    assert host.rules.read_text() == "old"


def test_change_is_reverted_if_it_cannot_be_made_permanent(host: TrialHost) -> None:
    host.begin(60, keep="echo no room left; exit 1")
    result = host.confirm()
    assert result.returncode == 1
    assert "could not be made permanent and was reverted: no room left" in result.stdout
    assert host.rules.read_text() == "old"


def test_second_change_gets_its_own_timer(host: TrialHost) -> None:
    host.begin(60)
    first = (host.folder / "timer").read_text()
    host.begin(60)
    assert first != (host.folder / "timer").read_text()
    assert host.confirm().returncode == 0
