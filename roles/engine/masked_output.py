"""Masks the known secrets wherever Python itself reports a failure: in tracebacks and in logs."""

import logging
import sys
import threading
from functools import cache
from traceback import format_exception
from types import TracebackType
from typing import Any

from roles.engine.known_secrets import masked_failure


@cache
def mask_failures() -> None:
    """Mask secrets in uncaught exceptions and in log records, until the process ends."""
    sys.excepthook = print_exception
    threading.excepthook = lambda failed: print_exception(*failed[:3])
    sys.unraisablehook = lambda failed: print_exception(
        failed.exc_type, failed.exc_value, failed.exc_traceback
    )
    logging.setLogRecordFactory(_masked_record)


def print_exception(
    kind: type[BaseException], error: BaseException | None, traceback: TracebackType | None
) -> None:
    # SystemExit ends a thread or a greenlet, but is no failure.
    if kind is not SystemExit:
        sys.stderr.write(masked_failure("".join(format_exception(kind, error, traceback))))


def _masked_record(*arguments: Any, **named: Any) -> logging.LogRecord:
    record = logging.LogRecord(*arguments, **named)
    # The plan and the progress quote no failure, and a weak password would garble them.
    if record.name == "pyinfra" and record.levelno == logging.INFO:
        return record
    record.msg, record.args = masked_failure(record.getMessage()), ()
    if record.exc_info:
        record.exc_text = masked_failure(logging.Formatter().formatException(record.exc_info))
    return record
