"""Removes pyinfra's messages about its own work from the log of a quiet run."""

import logging
from pathlib import Path

import pyinfra
from pyinfra import logger
from pyinfra.api.host import Host

from roles.engine.steps.run import SESSIONS_LOST

# Without its operations, which log the differences for --diff.
PACKAGES = Path(pyinfra.__path__[0]).parent
MACHINERY = (f"{PACKAGES}/pyinfra/api/", f"{PACKAGES}/pyinfra_cli/")


class QuietLog(logging.Filter):
    """Shows messages about hosts, the kit's own messages, and all warnings and errors.

    The plan is kept until all hosts are prepared. If a run then waits for its lock, it logs its
    plan again, which is shown at once (`plan_shown`).
    """

    def __init__(self) -> None:
        super().__init__()
        self.plan: list[str] = []
        self.plan_shown = False
        self.lost: str | None = None

    def filter(self, record: logging.LogRecord) -> bool:
        if hasattr(record, SESSIONS_LOST):
            self.lost = getattr(record, SESSIONS_LOST)
            if not self.plan_shown:
                self.plan.append(record.getMessage().strip())
            return self.plan_shown
        return (
            record.levelno >= logging.WARNING
            or record.funcName == Host.log.__name__
            or not record.pathname.startswith(MACHINERY)
        )


def hide_machinery() -> QuietLog:
    """Remove pyinfra's own messages from the log from now on."""
    log = QuietLog()
    logger.addFilter(log)
    return log
