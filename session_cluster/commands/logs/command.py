"""Defines the options of `session-cluster logs`."""

from collections.abc import Sequence

import click

from session_cluster.commands.pyinfra_runs import checked_arguments, load_pyinfra, run_shell


@click.command(short_help="Show or search the app's log and nginx's access log.")
@click.argument("inventory")
@click.option("--data", multiple=True, metavar="KEY=VALUE", help="Override a setting.")
@click.option("--access", is_flag=True, help="Show nginx's access log, with its rotated files.")
@click.option("--app", is_flag=True, help="With --access, show the app's log too.")
@click.option(
    "--grep",
    metavar="PATTERN",
    help="Show only the lines that match this regular expression, with their stack traces.",
)
@click.option(
    "--since",
    metavar="TIME",
    help="Show the lines logged since this time, such as 10m, '2 hours ago' or 'yesterday 14:00'.",
)
@click.option("--until", metavar="TIME", help="Show the lines logged up to this time.")
@click.option(
    "--lines",
    "-n",
    type=click.IntRange(0, 10**9),
    help="How many of the latest matching lines to show per server, not counting stack traces. "
    "Defaults to 100, or with --since to all.",
)
@click.option("--follow", "-f", is_flag=True, help="Show new lines until you press Ctrl-C.")
def logs(
    inventory: str,
    data: Sequence[str],
    access: bool,
    app: bool,
    grep: str | None,
    since: str | None,
    until: str | None,
    lines: int | None,
    follow: bool,
) -> None:
    """Show the app's log or nginx's access log from all servers, in the order of time.

    Times are in this machine's time zone, unless you add one, as in '14:00 UTC'. To find
    yesterday's failed requests, and the app's errors:

    \b
    session-cluster logs production.py --access --app \\
        --since yesterday --until today --grep '"status":5|ERROR'
    """
    # gevent must patch the standard library before the modules for SSH are imported.
    load_pyinfra()
    from session_cluster.commands.logs.options import search_of
    from session_cluster.commands.logs.showing import show_logs_once_connected

    search = search_of(grep, since, until, lines, follow)
    groups = [*(["lb"] if access else []), *(["app"] if app or not access else [])]
    options = [*(f"--limit={group}" for group in groups), *(f"--data={item}" for item in data)]
    arguments = checked_arguments("logs", [*options, inventory])
    show_logs_once_connected(groups, search)
    # pyinfra connects as for `exec`, which tolerates unreachable hosts and invalid settings.
    run_shell(arguments, ["true"])
