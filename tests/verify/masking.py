"""A pytest plugin that keeps secrets out of the reports of all checks, including users' checks.

The terminal, the JUnit file and the plugins for other formats all get their text from the reports.
"""

from collections.abc import Generator
from dataclasses import is_dataclass
from typing import Any, TypeVar

import pytest

from roles.engine.known_secrets import masked_failure
from roles.engine.masked_output import mask_failures

Report = TypeVar("Report", pytest.TestReport, pytest.CollectReport)
# A frame's arguments and local variables are left out, because they may also hold secrets that the
# kit doesn't know, such as the content of a host's file.
VALUES_OF_FRAME = ("reprfuncargs", "reprlocals")


def pytest_configure(config: pytest.Config) -> None:
    """Mask the logs. With --full-trace, an interruption would print frames without a report."""
    mask_failures()
    config.option.fulltrace = False


@pytest.hookimpl(wrapper=True, trylast=True)
def pytest_runtest_makereport() -> Generator[None, pytest.TestReport, pytest.TestReport]:
    """Mask a check's report before any other plugin sees it."""
    return _masked_report((yield))


@pytest.hookimpl(wrapper=True, trylast=True)
def pytest_make_collect_report() -> Generator[None, pytest.CollectReport, pytest.CollectReport]:
    """Mask the report of a file that can't be imported."""
    return _masked_report((yield))


@pytest.hookimpl(tryfirst=True)
def pytest_internalerror(excrepr: object) -> None:
    """Mask an exception outside the checks, as while the inventory is read."""
    _masked(excrepr)


def _masked_report(report: Report) -> Report:
    report.longrepr, report.sections = _masked(report.longrepr), _masked(report.sections)
    return report


def _masked(part: Any) -> Any:
    """Mask each text in a failure's description, which pytest builds from nested dataclasses."""
    if isinstance(part, str):
        return masked_failure(part)
    if isinstance(part, list | tuple):
        return type(part)(map(_masked, part))
    if is_dataclass(part):
        for name, value in vars(part).items():
            vars(part)[name] = None if name in VALUES_OF_FRAME else _masked(value)
    return part
