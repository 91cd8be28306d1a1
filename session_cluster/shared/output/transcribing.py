"""Copies the plan, the finished steps, the warnings and the errors from the log for the report."""

import logging
import re

import click
from pyinfra.api.state import State, StateStage

from roles.engine.steps.run import PLAN
from session_cluster.shared.output.phases import FINISHED
from session_cluster.shared.output.plan import Topic, split_topic
from session_cluster.shared.output.quiet_run import REPEATED, STEP_ERROR
from session_cluster.shared.reports.transcript import PlanLine, transcript_of

# pyinfra pads the names of hosts to the same width.
HOST_PREFIX = re.compile(r"^(\[\S+\]) +")


class Transcriber(logging.Filter):
    """A log filter that hides nothing. Add it before the filters that hold messages back."""

    def __init__(self, state: State) -> None:
        super().__init__()
        self.state, self.transcript = state, transcript_of(state)

    def filter(self, record: logging.LogRecord) -> bool:
        if hasattr(record, PLAN):
            self._add_to_plan(record.getMessage().removeprefix("    "))
        elif hasattr(record, FINISHED):
            self.transcript.steps.append(getattr(record, FINISHED))
        elif record.levelno >= logging.WARNING and not hasattr(record, REPEATED):
            text = HOST_PREFIX.sub(r"\1 ", click.unstyle(record.getMessage()).strip())
            if record.levelno == logging.WARNING:
                self.transcript.warnings.append(text)
            elif not STEP_ERROR.search(text):
                self.transcript.errors.append(text)
        return True

    def _add_to_plan(self, line: str) -> None:
        is_new = self.state.current_stage == StateStage.Execute
        plan = self.transcript.new_plan if is_new else self.transcript.plan
        topic, text = split_topic(line, plan[-1].topic if plan else "")
        plan.append(PlanLine(topic, text))
        if topic == Topic.WARNING:
            self.transcript.warnings.append(text)
