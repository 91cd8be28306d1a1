"""The options of `session-cluster init`. answers.py prompts for options that are missing."""

import sys
from functools import partial
from os.path import expanduser
from pathlib import Path

import click

from session_cluster.shared.startup.refusals import showing_refusals

# An option that takes a comma-separated list and may be repeated.
list_option = partial(
    click.option, multiple=True, callback=lambda _, __, typed: ",".join(typed) if typed else None
)


@click.command(short_help="Write the inventory and the settings of a new site.")
@click.option("--jar", help="The app's executable JAR or WAR.")
@click.option("--name", help="A short name for the app's service, user and folders.")
@list_option("--domain", help='The site\'s host names; "" accepts every name.')
@click.option("--tls", help="HTTPS for these names: acme (Let's Encrypt), self_signed or off.")
@click.option(
    "--adopt", is_flag=True, help="Take the settings from the site that runs on the hosts."
)
@click.option(
    "--old-app", help="With --adopt, the port or address of the app, if nginx serves several."
)
@list_option(
    "--host",
    help="Hosts as for ssh: ubuntu@203.0.113.10, host:2222, or an alias. All run the app, the "
    "first also nginx and Redis.",
)
@list_option("--lb", help="The load balancers, such as www1=203.0.113.10,www2=203.0.113.11.")
@list_option("--app", help="The app servers.")
@list_option("--redis", help='The Redis hosts; "" keeps the sessions in the app servers\' memory.')
@click.option("--ssh-user", help="The user for SSH, who may use sudo.")
@click.option("--ssh-key", help="A private key file, if ssh needs to be told.")
@click.option("--login", help='A test user for the health checks; "" is none.')
@click.option("--password-from", help="The environment variable with the test user's password.")
@click.option("--page", help="A page that differs after the login; by default the start page.")
@click.option("--shows", help="Text that this page shows only after a login.")
@click.option("--database", help="The JDBC URL of the site's database, without a password.")
@click.option("--database-user", help="The app's user there.")
@click.option("--database-password-from", help="The environment variable with its password.")
@click.option("--scratch-database", help="The JDBC URL of a database that `check` may change.")
@click.option("--scratch-database-user", help="The app's user there.")
@click.option("--scratch-database-password-from", help="The variable with its password.")
@click.option("--add-host-keys", is_flag=True, help="Trust the SSH keys that the hosts show now.")
@click.option("--inventory", default="production.py", show_default=True, help="The file to write.")
def init(inventory: str, add_host_keys: bool, adopt: bool, **typed: str | None) -> None:
    """Write the inventory and the settings of a new site, and check the app and the hosts.

    Asks for everything that has no option. Exits with 0 if the site can be deployed.
    """
    if typed["old_app"] and not adopt:
        raise click.UsageError("--old-app chooses the app for --adopt: add that option.")
    with showing_refusals():
        from session_cluster.commands.init.writing import write_site

        is_ready = write_site(Path(expanduser(inventory)), typed, add_host_keys, adopt)
    sys.exit(not is_ready)
