"""The options of `session-cluster check`."""

import signal
import sys
from collections.abc import Sequence
from os.path import expanduser, isfile

import click

from session_cluster.shared.startup.refusals import showing_refusals

NOT_CHECKED = 2


@click.command(short_help="Test on this machine whether an app works on two servers.")
@click.argument("jar", required=False)
@click.option(
    "--inventory",
    help="The inventory whose settings to use. Defaults to the inventory in the current folder. "
    'Pass "" to use no inventory.',
)
@click.option(
    "--previous",
    metavar="JAR",
    help="Test whether this older JAR still works after the new JAR's database migrations.",
)
@click.option("--data", multiple=True, metavar="KEY=VALUE", help="Override a setting.")
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
@click.option("--strict", is_flag=True, help="Treat warnings as failures.")
@click.option(
    "--allow-database", is_flag=True, help="Let the app use and migrate the configured database."
)
def check(
    jar: str | None,
    inventory: str | None,
    previous: str | None,
    data: Sequence[str],
    as_json: bool,
    strict: bool,
    allow_database: bool,
) -> None:
    """Test the app on two local JVMs, with sessions in memory and in Redis, and explain failures.

    The test runs the journey (the scripted requests of a test visitor).

    Needs a JDK, nginx and Redis on this machine. Exits with 0 if the check passes, with 1 if
    it fails, and with 2 if the check could not run.
    """
    try:
        with showing_refusals():
            from session_cluster.commands.check.checking import check_app
            from session_cluster.commands.check.mail_sink import mail_sink
            from session_cluster.commands.check.settings import checked_site, own_inventory
            from session_cluster.features.migrations.check.previous import try_previous

            inventory = own_inventory() if inventory is None else inventory
            if inventory:
                click.echo(f"Using the settings of {inventory}.", err=True)
            if not jar and not inventory:
                raise click.UsageError("Name the app: session-cluster check shop.jar")
            if previous is not None and not isfile(expanduser(previous)):
                raise click.UsageError(f"--previous {previous} is no file: name the site's JAR.")
            for number in (signal.SIGTERM, signal.SIGHUP):
                # Treat the signal like Ctrl-C, so that no processes or temporary files remain.
                signal.signal(number, signal.default_int_handler)
            with mail_sink() as mail_port:
                options = (inventory, data, allow_database, mail_port)
                site = checked_site(jar, *options)
                old = checked_site(previous, *options).settings if previous else None
                servers = len(site.app) if inventory else 0
                report = check_app(site.settings, servers, old, try_previous)
    except click.ClickException as error:
        error.show()
        sys.exit(NOT_CHECKED)
    click.echo(report.as_json(strict) if as_json else report.as_text())
    sys.exit(not report.passes(strict))
