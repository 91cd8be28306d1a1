"""Prints one line for each finished phase of a command, and a spinner if on a terminal."""

import sys
from time import monotonic, time
from typing import TYPE_CHECKING

import click
from pyinfra import logger
from pyinfra.api import Host, State

from roles.engine.pyinfra_internals import RunCallbacks
from roles.engine.steps.run import FAILED
from session_cluster.shared.reports.transcript import FinishedStep

if TYPE_CHECKING:
    from rich.progress import Progress

# A phase's duration is printed only if it exceeds this many seconds.
SHOW_DURATION_AFTER_SECONDS = 2
# The attribute of a log record that holds a `FinishedStep`.
FINISHED = "finished"


def step_name(state: State, op_hash: str) -> str:
    return ", ".join(state.get_op_meta(op_hash).names)


def on_hosts(title: str, hosts: list[str]) -> str:
    return f"{title}: {', '.join(hosts)}"


def _spinner() -> "Progress":
    # Imported lazily, because rich loads slowly and is only needed on a terminal.
    from rich.console import Console
    from rich.progress import Progress, SpinnerColumn, TextColumn, TimeElapsedColumn

    columns = (TextColumn("   "), SpinnerColumn(), TextColumn("{task.description}", markup=False))
    console = Console(stderr=True, soft_wrap=True)
    return Progress(*columns, TimeElapsedColumn(), console=console, transient=True)


class Phases(RunCallbacks):
    """pyinfra callbacks that print each phase when it ends.

    A phase is usually one step (a pyinfra operation) that changes hosts. A long step can be divided
    into parts with `announce`, and each part is then printed as a phase.
    """

    def __init__(self) -> None:
        self.changed: list[str] = []
        self._spinner: Progress | None = None
        self._reset()

    def _reset(self) -> None:
        self._began, self._part, self._has_failed = monotonic(), "", False
        self._ended: dict[Host, bool] = {}
        self._running = set[Host]()

    def start(self) -> None:
        if sys.stderr.isatty():
            self._spinner = _spinner()
            self._spinner.start()

    def stop(self) -> None:
        if self._spinner:
            self._spinner.stop()
            self._spinner = None

    def _show(self, text: str) -> None:
        if self._spinner:
            for task in self._spinner.task_ids:
                self._spinner.remove_task(task)
            self._spinner.add_task(text)

    def _print(self, title: str, succeeded: bool = True) -> None:
        seconds, self._began = monotonic() - self._began, monotonic()
        mark = click.style("✓", "green") if succeeded else click.style("✗", "red")
        duration = f" ({seconds:.0f} s)" if seconds > SHOW_DURATION_AFTER_SECONDS else ""
        step = FinishedStep(title, time() - seconds, seconds, succeeded)
        logger.info(f"{mark} {title}{duration}", extra={FINISHED: step})

    def announce(self, phase: str, activity: str) -> None:
        """Show `activity` next to the spinner, and track the parts of the current step.

        `phase` is the title of a new part, "" to continue the current part, or FAILED to end the
        current part as failed.
        """
        self._show(activity)
        if phase in ("", self._part):
            return
        if self._part:
            self._print(self._part, succeeded=phase != FAILED)
        self._part = "" if phase == FAILED else phase
        self._has_failed |= phase == FAILED

    def operation_start(self, state: State, op_hash: str) -> None:
        self._reset()
        self._running = {host for host in state.active_hosts if op_hash in state.ops[host]}
        self._show(step_name(state, op_hash))

    def operation_host_success(
        self, state: State, host: Host, op_hash: str, retry_count: int = 0
    ) -> None:
        self._host_ended(state, host, op_hash, succeeded=True)

    def operation_host_error(
        self, state: State, host: Host, op_hash: str, retry_count: int = 0, max_retries: int = 0
    ) -> None:
        self._host_ended(state, host, op_hash, succeeded=False)

    def _host_ended(self, state: State, host: Host, op_hash: str, succeeded: bool) -> None:
        self._ended[host] = succeeded
        failed = [each.name for each in state.inventory if self._ended.get(each) is False]
        # Print a failed step as soon as its last host has finished. `operation_end` can't print the
        # step, because pyinfra doesn't call that method after a failure.
        if failed and self._running <= self._ended.keys():
            title = self._part or on_hosts(step_name(state, op_hash), failed)
            if self._part or not self._has_failed:
                # If an earlier part was already printed as failed, the current part is the recovery
                # from that failure and gets a ✓. For example, a failed deploy prints ✗ for the
                # health checks and then ✓ for the rollback.
                self._print(title, succeeded=self._has_failed)

    def operation_end(self, state: State, op_hash: str) -> None:
        changed = [
            host.name
            for host in state.inventory
            if self._ended.get(host) and state.ops[host][op_hash].operation_meta.did_change()
        ]
        self.changed += [name for name in changed if name not in self.changed]
        if self._part:
            self._print(self._part)
        elif changed:
            self._print(on_hosts(step_name(state, op_hash), changed))
