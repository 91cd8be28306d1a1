"""Write the evidence: python -m evidence lab | swap | report --inventory INVENTORY."""

import shlex
import signal
from datetime import UTC, datetime
from pathlib import Path

import click
from rich.console import Console

from bench.machine import machine_facts
from evidence.access_logs import read_visits
from evidence.charts.swap import swap_picture
from evidence.findings import Findings
from evidence.hosts import describe
from evidence.measuring import measure
from evidence.rendering import render
from evidence.swapping import measure_swap
from lab.command_line import run
from lab.phases import Phases
from lab.topology import PROJECT
from roles.engine.errors import RefusedError
from session_cluster.verify.report import read_verification
from session_cluster.verify.target import open_target

RESULTS = Path(__file__).parent / "results"
SWAP_PICTURE = PROJECT / "docs/pictures/swap.svg"


@click.group()
def cli() -> None:
    """Write a report about session handling, as an HTML page and as JSON."""
    # SIGTERM must also remove a lab.
    signal.signal(signal.SIGTERM, signal.default_int_handler)


@cli.command()
def lab() -> None:
    """Measure every profile in a lab."""
    phases = Phases(Console(highlight=False))
    findings = measure(phases)
    phases.console.print(phases.table())
    RESULTS.mkdir(exist_ok=True)
    _write(findings, RESULTS / f"{datetime.now(UTC):%Y-%m-%dT%H%M%SZ}.json")


@cli.command()
def swap() -> None:
    """Measure a swap in a lab, and draw the README's picture."""
    measured = measure_swap(Phases(Console(highlight=False)))
    SWAP_PICTURE.write_text(swap_picture(measured), encoding="utf-8")
    click.echo(f"Picture: {SWAP_PICTURE}")


@cli.command()
@click.option("--inventory", required=True, help="Inventory with the load balancers.")
@click.option("--data", multiple=True, metavar="KEY=VALUE", help="Override a setting.")
@click.option(
    "--verification",
    default="verification.xml",
    show_default=True,
    type=click.Path(path_type=Path),
    help="The results of `verify --junitxml`. The report is written next to this file.",
)
def report(inventory: str, data: tuple[str, ...], verification: Path) -> None:
    """Report on a deployment from its logs and last verification, without sending requests."""
    given = ["--inventory", inventory, *(f"--data={item}" for item in data)]
    verify = shlex.join(["pytest", "tests/verify", *given, f"--junitxml={verification}"])
    this = ["python", "-m", "evidence", "report", *given, f"--verification={verification}"]
    verified = read_verification(verification, verify)
    made = machine_facts()
    with open_target(inventory, data) as target:
        if unreachable := target.connect():
            raise RefusedError("\n".join(unreachable))
        findings = Findings(
            made={name: made[name] for name in ("date", "commit")},
            hosts=describe(target),
            command=f"{verify}\n{shlex.join(this)}",
            visits=read_visits(target),
            verification=verified,
        )
    _write(findings, verification)


def _write(findings: Findings, file: Path) -> None:
    # Write the JSON first: the page can be rendered again, but measuring takes long.
    figures, page = file.with_suffix(".json"), file.with_suffix(".html")
    figures.write_text(findings.to_json(), encoding="utf-8")
    page.write_text(render(findings), encoding="utf-8")
    click.echo(f"Report: {page}\nData: {figures}")


if __name__ == "__main__":
    run(cli)
