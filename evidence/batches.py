"""Find out from a deploy's output when it updated each server."""

import re
from collections.abc import Iterable

from evidence.visit import Phase

STEP = re.compile(r"- (Start|Record as healthy): (.+)")


def read_batches(output: Iterable[tuple[float, str]]) -> list[Phase]:
    """Return each server's batch; `output` has the deploy's lines, each with its time."""
    began: dict[str, float] = {}
    batches = []
    for when, line in output:
        step = STEP.search(line)
        for server in re.findall(r"(\S+) \(", step[2]) if step else ():
            if step and step[1] == "Start":
                began[server] = when
            else:
                batches.append(Phase(server, began.pop(server, when), when))
    return batches
