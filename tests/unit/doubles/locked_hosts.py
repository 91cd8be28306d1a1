"""Fake hosts on which the real lock scripts use real lock files."""

import fcntl
from collections import Counter
from collections.abc import Mapping
from pathlib import Path
from secrets import token_hex

import pytest
from gevent import subprocess
from pyinfra.api.host import Host

from roles.engine.declared_script import Script
from roles.engine.scripts import ScriptResult, script_text
from roles.engine.steps import lock as run_lock
from roles.engine.steps import waiting
from roles.engine.steps.held_locks import LOCK_HOLDER_SCRIPT
from roles.engine.steps.lock import Lock
from roles.engine.steps.run import LockedRun
from tests.unit.doubles.scripted_hosts import ScriptedHosts


class LockedHosts(ScriptedHosts):
    """Hosts with a folder each, in which the lock scripts run; `asked` counts all scripts.

    Each lock seems to come from another machine, so its age decides if the holder is dead.
    """

    def __init__(self, patch: pytest.MonkeyPatch, folder: Path) -> None:
        """Make runs that wait for a lock check it often."""
        super().__init__(patch)
        self.folder = folder
        self.asked = Counter[tuple[str, str]]()
        patch.setattr(waiting, "LOCK_POLL_SECONDS", 0.05)
        patch.setattr(run_lock, "_machine", token_hex)

    def run(self, *work: str, **data: object) -> LockedRun:
        """Return a run without a confirmation prompt, as with -y."""
        made = super().run(*work, **data)
        made.inventory.state.check_for_changes = False
        return made

    def run_script(
        self, host: Host, script: Script, variables: Mapping[str, str], timeout: int | None = None
    ) -> ScriptResult:
        """Run lock scripts in the host's folder; the other scripts return fake results."""
        self.asked[host.name, variables.get("action", script.name)] += 1
        answer = super().run_script(host, script, variables, timeout)
        if not answer.succeeded or script.name not in ("lock", "lock_holder", "facts"):
            return answer
        if script.name == "facts":
            held = self._in_folder(host, LOCK_HOLDER_SCRIPT, {"lock_file": variables["lock_file"]})
            return ScriptResult(True, [*answer.lines, *held.lines])
        return self._in_folder(host, script, variables)

    def _in_folder(self, host: Host, script: Script, variables: Mapping[str, str]) -> ScriptResult:
        paths = {
            name: f"{self.folder}/{host.name}{value}"
            for name, value in variables.items()
            if value.startswith("/")
        }
        command = ["sh", "-c", script_text(script, {**variables, **paths})]
        for path in paths.values():
            Path(path).parent.mkdir(parents=True, exist_ok=True)
        ended = subprocess.run(command, capture_output=True, text=True)
        return ScriptResult(ended.returncode == 0, ended.stdout.splitlines())

    def lock_file(self, run: LockedRun, name: str) -> Path:
        """Return the path of a host's lock file."""
        return Path(f"{self.folder}/{name}{run.paths.lock_file}")

    def hold(self, run: LockedRun, lock: Lock, *names: str) -> None:
        """Store a lock on these hosts, as if its run held them."""
        for name in names:
            file = self.lock_file(run, name)
            file.parent.mkdir(parents=True, exist_ok=True)
            file.with_suffix(".new").write_text(lock.text() + "\n")
            file.with_suffix(".new").rename(file)

    def free(self, run: LockedRun, *names: str) -> None:
        """Release these hosts' locks as lock.sh does: never while another lock.sh reads them."""
        for name in names:
            file = self.lock_file(run, name)
            with file.with_suffix(".guard").open("a") as guard:
                fcntl.flock(guard, fcntl.LOCK_EX)
                file.unlink()

    def holder(self, run: LockedRun, name: str) -> str | None:
        """Return the ID of a host's lock, or None if it is free."""
        try:
            found = run_lock.read_lock(self.lock_file(run, name).read_text())
        except FileNotFoundError:
            return None
        return found.id if found else None

    def holders(self, run: LockedRun) -> set[str | None]:
        """Return the IDs of all hosts' locks, with None if one is free."""
        return {self.holder(run, member.name) for member in run.members}
