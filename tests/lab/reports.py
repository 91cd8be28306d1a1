"""Read the JSON report of a run, so that a test needn't depend on the wording of its output."""

import json
import re

from lab.topology import PROJECT

PAGE = re.compile(r"Report: (.+)\.html")


def report_in(output, folder=PROJECT):
    """Return the report that the output names; `folder` is where the command has run."""
    page = PAGE.search(output)
    assert page, f"The run names no report:\n{output}"
    return json.loads((folder / f"{page[1]}.json").read_text())
