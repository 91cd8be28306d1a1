"""Prints a command's plan (the intended changes), phases and result instead of pyinfra's output."""

import atexit
import logging
import os
import re
from collections.abc import Collection
from functools import partial
from pathlib import Path
from time import monotonic

import click
import pyinfra
from pyinfra import logger
from pyinfra.api import Host
from pyinfra.api.state import State, StateStage

from roles.engine.pyinfra_internals import Stage, after_preparing, replace_stages
from roles.engine.steps.run import MEASURED, PHASE, PLAN
from session_cluster.shared.output.phases import Phases, on_hosts, step_name

PACKAGES = Path(pyinfra.__path__[0]).parent
# Informational messages are hidden if the code that logs them is in one of these folders. The
# folder pyinfra/operations isn't listed, because its messages contain the output of --diff.
PYINFRA_INTERNAL_FOLDERS = (f"{PACKAGES}/pyinfra/api/", f"{PACKAGES}/pyinfra_cli/")
# These patterns match generic error messages, which are hidden because they name no cause.
# STEP_ERROR matches the line after each failed step, and LAST_ERROR the last line of the output.
STEP_ERROR = re.compile(r"Error: .*executed \d+ commands")
LAST_ERROR = re.compile(r"for the reason above\.$")
# The attribute of a log record that prints an error which was held back.
REPEATED = "repeated"


def is_shown_to_user(record: logging.LogRecord) -> bool:
    """Accept messages about hosts, the kit's own messages, and all warnings and errors."""
    return (
        record.levelno >= logging.WARNING
        or record.funcName == Host.log.__name__
        or not record.pathname.startswith(PYINFRA_INTERNAL_FOLDERS)
    )


def summary(changed: Collection[str], seconds: float) -> str:
    result = f"Changed {', '.join(changed)}" if changed else "Nothing was changed"
    return f"{result}; it took {max(1, round(seconds))} s."


class QuietRun(logging.Filter):
    """A log filter that hides pyinfra's progress messages, and reorders the kit's messages.

    The plan is buffered until it is complete. Errors are buffered until the end of the output,
    where users look for them. `command` is the command line to suggest for a retry.
    """

    def __init__(self, state: State, command: str) -> None:
        super().__init__()
        self.state, self.command, self.phases = state, command, Phases()
        self.plan: list[str] | None = []
        self.errors: list[str] = []
        self.measured = ""
        self.began, self.seconds = monotonic(), 0.0

    def filter(self, record: logging.LogRecord) -> bool:
        message = record.getMessage()
        if hasattr(record, PHASE):
            self.phases.announce(getattr(record, PHASE), message.lstrip("- "))
        elif hasattr(record, MEASURED):
            self.measured = message
            # After an interruption, no later event prints the summary.
            if not getattr(record, MEASURED):
                self.phases.stop()
                self._show_measured()
        elif hasattr(record, PLAN):
            if self.plan is None:
                # The plan has already been printed, but the hosts' state has changed since then, so
                # the kit is making a second plan. Print the new lines without buffering.
                return True
            self.plan.append(message.removeprefix("    "))
        elif record.levelno >= logging.ERROR:
            self.errors += [] if STEP_ERROR.search(message) else [message]
        elif record.module == "exceptions":
            return self._fail(message)
        else:
            return is_shown_to_user(record)
        return False

    def begin(self, set_stage: Stage, stage: StateStage) -> None:
        if stage == StateStage.Connect:
            self.state.add_callback_handler(self.phases)
        set_stage(stage)
        if stage == StateStage.Execute:
            logger.info("--> The run:")
            self.began = monotonic()
            self.phases.start()
        elif stage == StateStage.Disconnect:
            self.flush()
            end = summary(self.phases.changed, self.seconds + monotonic() - self.began)
            logger.info(f"--> {click.style(end, bold=True)}")
            self._show_measured()

    def _show_measured(self) -> None:
        if self.measured:
            logger.info(f"--> {click.style(self.measured, bold=True)}")

    def flush(self) -> None:
        self.phases.stop()
        while self.errors:
            error = self.errors.pop(0).strip().replace("\n", "\n    ")
            logger.warning(click.style(error, "red"), extra={REPEATED: True})

    def _fail(self, message: str) -> bool:
        """Print the buffered errors; return whether to print pyinfra's final message too."""
        is_vague = LAST_ERROR.search(message)
        self.phases.stop()
        self._show_measured()
        if self.errors:
            logger.info(f"--> {click.style('The run has failed:', 'red', bold=True)}")
        self.flush()
        if is_vague:
            logger.info(
                f"--> Fix the cause, then run `{self.command}` again, with the same options."
            )
        return not is_vague

    def show_plan(self) -> None:
        if self.state.check_for_changes:
            logger.info("--> The steps that change a host:")
            for line in _changes(self.state) or ["none"]:
                logger.info(line)
        if self.plan:
            logger.info("--> The plan:")
        for sentence in self.plan or ():
            logger.info(click.style(sentence, fg="cyan", bold=True))
        # Stop the clock, so that the reported duration excludes the wait for confirmation.
        self.plan, self.seconds = None, monotonic() - self.began


def _changes(state: State) -> list[str]:
    return [
        on_hosts(step_name(state, op_hash), hosts)
        for op_hash in state.get_op_order()
        if (
            hosts := [
                host.name
                for host in state.inventory
                if op_hash in state.ops[host]
                and state.ops[host][op_hash].operation_meta.will_change
            ]
        )
    ]


def replace_output(state: State, command: str) -> None:
    log_filter = QuietRun(state, command)
    logger.addFilter(log_filter)
    replace_stages(state, lambda set_stage: partial(log_filter.begin, set_stage))
    after_preparing(log_filter.show_plan)
    atexit.register(log_filter.flush)
    # pyinfra's spinner would overwrite the kit's spinner.
    os.environ["PYINFRA_PROGRESS"] = "off"
