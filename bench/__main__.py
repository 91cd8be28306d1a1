"""The benchmarks: python -m bench [PART …]. They only measure; the tests detect regressions."""

import signal
import sys

from rich.console import Console

from bench.machine import machine_facts
from bench.report import table, write_json
from bench.suite import PARTS
from lab.phases import Phases
from lab.topology import PROJECT
from roles.engine.errors import RefusedError

INTERRUPTED = 130


def main() -> None:
    """Run the benchmarks, print and save the results; exit with 1 if a measurement fails."""
    # SIGTERM must remove the labs too.
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    console = Console(highlight=False)
    machine = machine_facts()
    try:
        phases = Phases(console)
        figures = [figure for part in _selected_parts() for figure in PARTS[part](phases)]
    except RefusedError as error:
        console.print(str(error), style="red", markup=False, soft_wrap=True)
        sys.exit(1)
    except KeyboardInterrupt:
        console.print("Interrupted: the labs were removed and no results were saved.")
        sys.exit(INTERRUPTED)
    console.print(table(figures, machine))
    console.print(f"Results of all rounds: {write_json(figures, machine).relative_to(PROJECT)}")


def _selected_parts() -> list[str]:
    """Return the parts on the command line, or all; raises RefusedError for an unknown one."""
    selected = sys.argv[1:] or list(PARTS)
    if unknown := set(selected).difference(PARTS):
        names = ", ".join(sorted(unknown))
        raise RefusedError(f"Unknown benchmark parts: {names}. Choose from {', '.join(PARTS)}.")
    return selected


if __name__ == "__main__":
    main()
