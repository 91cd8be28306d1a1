"""Manage a lab: python -m lab up | down | status | images."""

import click

from lab.command_line import run
from lab.engine import GROUP_LABEL, NUMBER_LABEL, SUITE_LABEL, engine, lab_containers
from lab.errors import LabError
from lab.image import ensure_image
from lab.lifecycle import bring_down, bring_up
from lab.network import host_addresses
from lab.packages import ensure_image_of_group
from lab.topology import GROUPS, SUITES, read_topology


@click.group()
def cli() -> None:
    """Start and remove bare hosts; LAB_NAME, SUITE and TOPOLOGY configure them."""


@cli.command()
def up() -> None:
    """Start the missing parts of the lab."""
    topology = read_topology()
    hosts = bring_up(topology)
    click.echo(f"The lab {topology.name} is running: {hosts} bare {topology.suite} hosts.")


@cli.command()
def down() -> None:
    """Remove all that `up` created for this lab, except the images."""
    topology = read_topology()
    hosts = bring_down(topology)
    click.echo(f"Removed the lab {topology.name} with its {hosts} hosts.")


@cli.command()
def status() -> None:
    """Show the lab's hosts."""
    topology = read_topology()
    containers = lab_containers(topology.name)
    if not containers:
        raise LabError(f"The lab {topology.name} is not running. Start it with `make lab-up`.")
    network = engine().networks.get(topology.name)
    for container in containers:
        labels = container.labels
        address = host_addresses(network, int(labels[NUMBER_LABEL]))[topology.family]
        row = (container.name, labels[GROUP_LABEL], labels[SUITE_LABEL], address, container.status)
        click.echo("  ".join(row))


@cli.command()
def images() -> None:
    """Build the missing images for every suite: bare, and with the packages of each role."""
    for suite in SUITES:
        for group in GROUPS:
            ensure_image_of_group(ensure_image(suite), suite, group)


if __name__ == "__main__":
    run(cli)
