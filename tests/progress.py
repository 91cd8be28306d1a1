"""Writes each result to a log as it arrives, with its time and the machine's load."""

import os
import time
from collections import Counter
from pathlib import Path

import pytest


class Progress:
    """A plugin for the process that receives the reports of all workers."""

    def __init__(self, log: Path) -> None:
        self._log = log
        self._seconds: dict[str, float] = Counter()
        self._outcomes: dict[str, str] = {}
        self._began, self._ended, self._total = time.monotonic(), 0, 0
        log.parent.mkdir(parents=True, exist_ok=True)
        self._log.write_text("")

    def pytest_collection_finish(self, session: pytest.Session) -> None:
        self._total = len(session.items)

    @pytest.hookimpl(optionalhook=True)
    def pytest_xdist_node_collection_finished(self, ids: list[str]) -> None:
        self._total = len(ids)

    def pytest_collectreport(self, report: pytest.CollectReport) -> None:
        if report.failed:
            self._write(f"FAILED to collect {report.nodeid}\n{report.longreprtext}")

    def pytest_runtest_logreport(self, report: pytest.TestReport) -> None:
        test = report.nodeid
        self._seconds[test] += report.duration
        if not report.passed:
            self._outcomes[test] = report.outcome
        if report.failed:
            sections = (f"--- {title}\n{text}" for title, text in report.sections)
            self._write("\n".join([f"FAILED {test}", report.longreprtext, *sections]))
        if report.when == "teardown":
            self._ended += 1
            self._write(
                f"{time.monotonic() - self._began:5.0f} s  {self._ended}/{self._total}"
                f"  load {os.getloadavg()[0]:4.1f}  {getattr(report, 'worker_id', '')}"
                f"  {self._outcomes.get(test, 'passed')} in {self._seconds[test]:.1f} s  {test}"
            )

    def _write(self, text: str) -> None:
        with self._log.open("a", encoding="utf-8", errors="backslashreplace") as log:
            print(text, file=log)
