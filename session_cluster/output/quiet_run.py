"""Prints a run's expected changes, plan, progress and summary instead of pyinfra's output."""

from collections.abc import Mapping
from functools import partial
from time import monotonic

import click
from gevent import Greenlet, spawn_later
from pyinfra import logger
from pyinfra.api.host import Host
from pyinfra.api.state import State, StateStage

from roles.engine.pyinfra_internals import (
    RunCallbacks,
    Stage,
    confirm,
    replace_confirmation,
    replace_stages,
)
from session_cluster.output.quiet_log import QuietLog

# Steps that take longer, in seconds, print which hosts they wait for and how long they took.
PATIENCE = 2
QUESTION = "Carry out the plan? Ctrl-C leaves everything as it is; -y skips this question."


def summary(changes: Mapping[str, int], seconds: float, lost: str | None) -> str:
    """Return the last line of a run.

    `changes` has the number of steps that changed each host, `lost` the sessions that are lost
    according to the plan; None if the run has no plan.
    """
    made = sum(changes.values())
    changed = f"{made} change{'s' * (made > 1)} made to {', '.join(changes)}"
    parts = [changed if made else "Nothing was changed", f"it took {max(1, round(seconds))} s"]
    if lost is not None:
        parts.append(f"expected sessions lost: {lost}")
    return f"{'; '.join(parts)}."


def step_name(state: State, op_hash: str) -> str:
    return ", ".join(state.get_op_meta(op_hash).names)


class Progress(RunCallbacks):
    """Prints the steps of a run, and counts those that changed each host."""

    def __init__(self) -> None:
        self.changes: dict[str, int] = {}
        self._began: dict[Host, float] = {}
        self._took: dict[Host, float] = {}
        self._patience: Greenlet[..., None] = Greenlet()

    def operation_start(self, state: State, op_hash: str) -> None:
        self._began, self._took = {}, {}
        self._patience = spawn_later(PATIENCE, self._log_waiting, step_name(state, op_hash))

    def operation_host_start(self, state: State, host: Host, op_hash: str) -> None:
        """Start a step on a host; called for every host, even if the step does nothing there."""
        if op_hash in state.ops[host]:
            self._began[host] = monotonic()

    def operation_host_success(
        self, state: State, host: Host, op_hash: str, retry_count: int = 0
    ) -> None:
        self._took[host] = monotonic() - self._began[host]

    def operation_host_error(
        self, state: State, host: Host, op_hash: str, retry_count: int = 0, max_retries: int = 0
    ) -> None:
        """Print which step failed, below its error."""
        self.operation_host_success(state, host, op_hash)
        host.log_styled(
            f"failed step: {self._line(state, host, op_hash)}", fg="red", log_func=logger.error
        )

    def operation_end(self, state: State, op_hash: str) -> None:
        """Print which hosts the step changed."""
        self._patience.kill()
        for host in filter(self._took.__contains__, state.inventory):
            if state.ops[host][op_hash].operation_meta.did_change():
                self.changes[host.name] = self.changes.get(host.name, 0) + 1
                host.log(self._line(state, host, op_hash))

    def _line(self, state: State, host: Host, op_hash: str) -> str:
        seconds = self._took[host]
        took = f" ({seconds:.0f} s)" if seconds > PATIENCE else ""
        return f"{step_name(state, op_hash)}{took}"

    def _log_waiting(self, name: str) -> None:
        if waiting := [host.name for host in self._began if host not in self._took]:
            logger.info(f"waiting for {', '.join(waiting)}: {name} …")


class QuietRun:
    """Prints the output of a run instead of pyinfra."""

    def __init__(self, state: State, log: QuietLog, asks: bool) -> None:
        self.state, self.log, self.asks = state, log, asks
        self.progress = Progress()
        self.started = monotonic()

    def begin(self, set_stage: Stage, stage: StateStage) -> None:
        """Start a stage, and print the results of the previous one."""
        if stage == StateStage.Connect:
            self.state.add_callback_handler(self.progress)
        set_stage(stage)
        if stage == StateStage.Prepare:
            hosts = len(self.state.activated_hosts)
            logger.info(f"Connected to {hosts} host{'s' * (hosts > 1)}")
        elif stage == StateStage.Execute:
            logger.info("--> The run:")
        elif stage == StateStage.Disconnect:
            seconds = monotonic() - self.started
            end = summary(self.progress.changes, seconds, self.log.lost)
            logger.info(f"--> {click.style(end, bold=True)}")

    def confirmed(self) -> bool:
        """Print the plan, ask for confirmation if needed, and return whether to continue."""
        if self.state.check_for_changes:
            self._show_changes()
        self._show_plan()
        if not self.asks:
            return True
        asked = monotonic()
        confirmed = confirm(QUESTION)
        self.started += monotonic() - asked
        if not confirmed:
            logger.info("Nothing was changed.")
        return confirmed

    def _show_changes(self) -> None:
        logger.info("--> The steps that change a host:")
        order, found = self.state.get_op_order(), False
        for host in self.state.inventory:
            steps = self.state.ops[host]
            for op_hash in order:
                if op_hash in steps and steps[op_hash].operation_meta.will_change:
                    host.log(step_name(self.state, op_hash))
                    found = True
        if not found:
            logger.info("none")

    def _show_plan(self) -> None:
        if self.log.plan:
            logger.info("--> The plan:")
        for sentence in self.log.plan:
            logger.info(click.style(sentence, fg="cyan", bold=True))
        self.log.plan_shown = True


def replace_output(state: State, log: QuietLog, asks: bool) -> None:
    """Replace pyinfra's output with the kit's."""
    run = QuietRun(state, log, asks)
    replace_stages(state, lambda set_stage: partial(run.begin, set_stage))
    replace_confirmation(run.confirmed)
