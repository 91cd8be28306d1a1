"""pyinfra operations as steps of a run, with the real pyinfra and shell on this machine."""

from collections.abc import Iterator
from io import StringIO
from pathlib import Path
from types import SimpleNamespace

import pytest
from pyinfra.api.config import Config
from pyinfra.api.connect import connect_all, disconnect_all
from pyinfra.api.exceptions import PyinfraError
from pyinfra.api.inventory import Inventory
from pyinfra.api.operation import add_op
from pyinfra.api.operations import run_ops
from pyinfra.api.state import State, StateStage
from pyinfra.operations import files

from roles.engine.paths import EnginePaths
from roles.engine.steps.changes import under_lock
from roles.engine.steps.lock import Lease
from tests.unit.doubles.held_lock import HELD, hold_lock


class LocalRun:
    """Replaces a Run; its only host is this machine, with the state in a folder."""

    def __init__(self, folder: Path) -> None:
        """Take the lock."""
        self.folder, self.lease, self.failure = folder, Lease(), None
        self.lease.id = HELD.id
        hold_lock(folder / "state")
        state = folder / "state"
        here = {"state": str(state), "lock_file": str(state / "lock")}
        self.paths = SimpleNamespace(variables={**EnginePaths("site").variables, **here})

    def do(self, state: State, due: bool = True) -> bool:
        """Create a folder with a file in it; return whether that succeeded."""
        made = self.folder / "made"
        operations = (
            (files.directory, {"path": str(made), "mode": "750"}),
            (files.put, {"src": StringIO("text"), "dest": str(made / "file"), "mode": "600"}),
        )
        for operation, arguments in operations:
            add_op(state, under_lock, run=self, is_due=lambda: due, prepare=operation, **arguments)
        state.set_stage(StateStage.Execute)
        run_ops(state)
        return not state.failed_hosts


@pytest.fixture
def state() -> Iterator[State]:
    made = State(Inventory((["@local"], {})), Config())
    connect_all(made)
    yield made
    disconnect_all(made)


def test_operation_runs_if_the_lock_is_held(state: State, tmp_path: Path) -> None:
    run = LocalRun(tmp_path)
    assert run.do(state)
    assert (tmp_path / "made").stat().st_mode & 0o777 == 0o750
    assert (tmp_path / "made/file").read_text() == "text"
    assert (tmp_path / "made/file").stat().st_mode & 0o777 == 0o600


def test_operation_is_skipped_if_it_is_not_due(state: State, tmp_path: Path) -> None:
    assert LocalRun(tmp_path).do(state, due=False)
    assert not (tmp_path / "made").exists()


def test_operation_fails_without_changes_if_the_lock_is_lost(state: State, tmp_path: Path) -> None:
    run = LocalRun(tmp_path)
    (tmp_path / "state/lock").unlink()
    with pytest.raises(PyinfraError, match="No hosts remaining"):
        run.do(state)
    assert not (tmp_path / "made").exists() and run.lease.lost_on == "@local"
