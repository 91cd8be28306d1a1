"""The options of `session-cluster check`."""

import signal
import sys
from collections.abc import Sequence

import click

from session_cluster.startup.refusals import showing_refusals

NOT_CHECKED = 2


@click.command(short_help="Test on this machine whether an app works on two servers.")
@click.argument("jar", required=False)
@click.option("--inventory", help="Start the app with the settings and secrets of this site.")
@click.option("--data", multiple=True, metavar="KEY=VALUE", help="Override a setting.")
@click.option("--json", "as_json", is_flag=True, help="Print the result as JSON.")
@click.option("--strict", is_flag=True, help="Fail for warnings too.")
@click.option(
    "--allow-database", is_flag=True, help="Let the app use and migrate the configured database."
)
def check(
    jar: str | None,
    inventory: str | None,
    data: Sequence[str],
    as_json: bool,
    strict: bool,
    allow_database: bool,
) -> None:
    """Run the journey with one server, in sticky and in clustered, and explain what would break.

    Needs a JDK, nginx and Redis on this machine. Exits with 0 if nothing breaks, with 1 if
    something does, and with 2 if the check could not run.
    """
    if not jar and not inventory:
        raise click.UsageError("Name the app: session-cluster check shop.jar")
    try:
        with showing_refusals():
            from session_cluster.check.databases import refuse_site_database
            from session_cluster.check.settings import read_settings, without_app_overrides
            from session_cluster.check.stages import check_app

            for number in (signal.SIGTERM, signal.SIGHUP):
                # Stops the processes and deletes the files, as Ctrl-C does.
                signal.signal(number, signal.default_int_handler)
            settings = read_settings(jar, inventory, data)
            if not allow_database:
                others = without_app_overrides(data)
                site = settings if others == [*data] else read_settings(jar, inventory, others)
                refuse_site_database(site, settings, has_inventory=bool(inventory))
            report = check_app(settings)
    except click.ClickException as error:
        error.show()
        sys.exit(NOT_CHECKED)
    click.echo(report.as_json(strict) if as_json else report.as_text())
    sys.exit(not report.passes(strict))
