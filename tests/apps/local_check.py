"""Runs `session-cluster check` on a test app."""

import json
import subprocess

from lab.commands import BIN
from lab.topology import PROJECT
from tests.apps.old_boot import JOURNEY

NOTES = f"journey={json.dumps([{'get': '/'}, *JOURNEY])}"
COMMAND = [str(BIN / "session-cluster"), "check"]


def check(jar, *data):
    """Return the JSON report, with a line for each finding in `lines`."""
    command = [*COMMAND, str(PROJECT / jar), "--json", *(f"--data={item}" for item in data)]
    ended = subprocess.run(command, capture_output=True, text=True, check=False)
    assert ended.stdout, ended.stderr
    print(ended.stdout)
    report = json.loads(ended.stdout)
    assert ended.returncode == (0 if report["passed"] else 1)
    line = "{severity} {kind}: {problem} {place}"
    return {**report, "lines": [line.format(**each) for each in report["findings"]]}


def failed_stages(report):
    return [stage for stage, result in report["stages"].items() if result != "passed"]
