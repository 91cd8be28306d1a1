"""lock.sh, run in a folder that stands in for a host."""

import json
import os
import time
from dataclasses import dataclass, replace
from pathlib import Path
from subprocess import PIPE, Popen

import pytest

from roles.engine.steps.lock import LOST, Lock, new_lock
from tests.unit.doubles.shell_scripts import text_of_script

LEASE_SECONDS = 90
REFUSED = 3


@dataclass
class LockedHost:
    """A host with its lock and its audit log."""

    folder: Path

    @property
    def lock(self) -> Path:
        return self.folder / "state/lock"

    def start(
        self, action: str, lock: Lock, entry: str = "", abandoned: str = "", ended: str = ""
    ) -> Popen[str]:
        variables = {
            "action": action,
            "lock_file": str(self.lock),
            "id": lock.id,
            "content": lock.text(),
            "gone": abandoned,
            "ended": ended,
            "lease_seconds": str(LEASE_SECONDS),
            "audit_log": str(self.folder / "log/audit.log"),
            "effects_file": str(self.folder / "state/effects"),
            "entry": entry,
            "rotation_file": str(self.folder / "rotation"),
            "rotation": "# rotates it\n",
        }
        path = {"PATH": f"{self.folder}:{os.environ['PATH']}"}
        command = ["sh", "-c", text_of_script("lock", variables)]
        return Popen(command, env=path, stdout=PIPE, stderr=PIPE, text=True)

    def run(self, action: str, lock: Lock, **given: str) -> tuple[int, list[str]]:
        with self.start(action, lock, **given) as started:
            stdout, stderr = started.communicate(timeout=20)
        assert stderr == ""
        return started.returncode, stdout.splitlines()

    def holder(self) -> str | None:
        return self.lock.read_text() if self.lock.exists() else None

    def audit(self) -> list[dict[str, object]]:
        log = self.folder / "log/audit.log"
        return [json.loads(line) for line in log.read_text().splitlines()] if log.exists() else []

    def make_older(self, seconds: int) -> None:
        then = time.time() - seconds
        os.utime(self.lock, (then, then))


@pytest.fixture
def host(tmp_path: Path) -> LockedHost:
    (tmp_path / "state").mkdir()
    return LockedHost(tmp_path)


MINE, OTHER = new_lock("mine"), new_lock("another's")


def test_free_lock_is_taken_without_an_audit_entry(host: LockedHost) -> None:
    assert host.run("renew", MINE) == (REFUSED, [LOST]) and host.holder() is None
    assert host.run("take", MINE) == (0, [])
    assert host.holder() == MINE.text() + "\n"
    assert host.run("take", MINE) == (0, [])
    assert host.audit() == [] and not (host.folder / "rotation").exists()


@pytest.mark.parametrize("abandoned", ["", "an earlier one"])
def test_take_is_refused_while_another_run_holds_the_lock(host: LockedHost, abandoned: str) -> None:
    host.run("take", OTHER)
    host.make_older(LEASE_SECONDS - 5)
    assert host.run("take", MINE, abandoned=abandoned) == (REFUSED, [f"held {OTHER.text()}"])
    assert host.holder() == OTHER.text() + "\n" and host.audit() == []


@pytest.mark.parametrize(
    ("age", "abandoned"), [(LEASE_SECONDS, ""), (0, OTHER.id)], ids=["expired", "known-id"]
)
def test_lock_of_a_dead_run_is_taken_over(host: LockedHost, age: int, abandoned: str) -> None:
    host.run("take", OTHER)
    host.make_older(age)
    assert host.run("take", MINE, abandoned=abandoned) == (0, [f"abandoned {OTHER.text()}"])
    assert host.holder() == MINE.text() + "\n"
    assert host.audit() == [{"outcome": "abandoned", "lock": json.loads(OTHER.text())}]
    assert host.run("renew", OTHER) == (REFUSED, [LOST])


def test_renewed_lock_does_not_expire(host: LockedHost) -> None:
    host.run("take", MINE)
    host.make_older(LEASE_SECONDS)
    assert host.run("renew", MINE) == (0, [])
    assert host.run("take", OTHER)[0] == REFUSED
    assert time.time() - host.lock.stat().st_mtime < LEASE_SECONDS / 2


def test_release_frees_the_lock_and_writes_an_audit_entry(host: LockedHost) -> None:
    host.run("take", MINE)
    entry = json.dumps({"who": 'admin\'s "own"', "outcome": "succeeded"})
    assert host.run("release", MINE, entry=entry) == (0, [])
    assert host.holder() is None
    assert host.audit() == [json.loads(entry)]
    assert (host.folder / "rotation").read_text() == "# rotates it\n"
    assert (host.folder / "log/audit.log").stat().st_mode & 0o777 == 0o640


def test_note_keeps_the_latest_effects_and_leaves_the_lock_alone(host: LockedHost) -> None:
    host.run("take", OTHER)
    effects = host.folder / "state/effects"
    effects.write_text("oldest\n" + "earlier\n" * 4999)
    assert host.run("note", MINE, entry="latest") == (0, [])
    assert effects.read_text() == "earlier\n" * 4999 + "latest\n"
    assert host.holder() == OTHER.text() + "\n" and host.audit() == []


def test_release_without_an_entry_leaves_the_audit_log_unchanged(host: LockedHost) -> None:
    host.run("take", MINE)
    assert host.run("release", MINE) == (0, []) and host.audit() == []


def test_release_keeps_the_lock_of_another_run(host: LockedHost) -> None:
    host.run("take", OTHER)
    assert host.run("release", MINE, entry='{"outcome": "failed"}') == (0, [])
    assert host.holder() == OTHER.text() + "\n" and host.audit() == [{"outcome": "failed"}]


def test_free_releases_the_lock_of_any_run(host: LockedHost) -> None:
    assert host.run("free", MINE, entry='{"what": "unlock"}') == (0, [])
    assert host.audit() == []
    host.run("take", OTHER)
    assert host.run("free", MINE, entry='{"what": "unlock"}') == (0, [f"freed {OTHER.text()}"])
    assert host.holder() is None and host.audit() == [{"what": "unlock"}]


def test_only_one_of_several_simultaneous_runs_gets_the_lock(host: LockedHost) -> None:
    # A slow mv: without the guard file, all runs would find the lock free.
    mv = host.folder / "mv"
    mv.write_text('#!/bin/sh\nsleep 0.3\nexec /bin/mv "$@"\n')
    mv.chmod(0o755)
    locks = [replace(MINE, id=f"run{number}") for number in range(8)]
    started = [host.start("take", lock) for lock in locks]
    outputs = [process.communicate(timeout=20) for process in started]
    (winner,) = [lock for lock, run in zip(locks, started, strict=True) if run.returncode == 0]
    assert host.holder() == winner.text() + "\n"
    losers = [run.returncode for run in started if run.returncode != 0]
    assert losers == [REFUSED] * 7
    assert [out for out, _ in outputs if out] == [f"held {winner.text()}\n"] * 7


def test_only_the_lock_holder_deletes_the_marker_of_its_ended_roll(
    host: LockedHost,
) -> None:
    own, other = new_lock("deploy"), new_lock("deploy")
    moved = host.folder / "state/moved"
    for holder, ended, stays in (
        (other, str(moved), True),
        (own, "", True),
        (own, str(moved), False),
    ):
        host.run("take", own)
        moved.touch()
        host.run("release", holder, ended=ended)
        assert moved.exists() is stays
        assert (host.holder() is None) is (holder is own)
