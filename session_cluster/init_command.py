"""The options of `session-cluster init`. The command prompts for those that are missing."""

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
@list_option("--domain", help='The site\'s host names. Pass "" to accept any name.')
@click.option(
    "--tls",
    help="The site's HTTPS mode: acme (Let's Encrypt), self_signed or off. Without a terminal, "
    "--domain needs this option.",
)
@click.option(
    "--adopt",
    is_flag=True,
    help="Read the settings from a hand-made site that already runs on the hosts.",
)
@click.option(
    "--old-app",
    help="The port or address of the app to take over with --adopt, if nginx serves several apps.",
)
@list_option(
    "--host",
    help="The hosts, separated by commas, such as ubuntu@203.0.113.10, host:2222 or an SSH alias. "
    "By default, every host runs the app, and the first host also runs nginx and Redis.",
)
@list_option("--lb", help="The load balancers, such as www1=203.0.113.10,www2=203.0.113.11.")
@list_option("--app", help="The app servers.")
@list_option(
    "--redis", help='The Redis hosts. Pass "" to keep the sessions in the app servers\' memory.'
)
@click.option("--ssh-user", help="The SSH user, who must be allowed to use sudo.")
@click.option(
    "--ssh-key", help="The private key file for SSH, if ssh doesn't find the key by itself."
)
@click.option(
    "--login", help='The test user that the health checks log in as. Pass "" for no login.'
)
@click.option("--password-from", help="The environment variable with the test user's password.")
@click.option(
    "--page", help="The path of the page that verifies the login. Defaults to the start page."
)
@click.option("--shows", help="Text that the page in --page shows only after a login.")
@click.option("--database", help="The JDBC URL of the site's database, without a password.")
@click.option("--database-user", help="The user name for --database.")
@click.option(
    "--database-password-from", help="The environment variable with the password for --database."
)
@click.option("--scratch-database", help="The JDBC URL of a database that `check` may change.")
@click.option("--scratch-database-user", help="The user name for --scratch-database.")
@click.option(
    "--scratch-database-password-from",
    help="The environment variable with the password for --scratch-database.",
)
@click.option(
    "--add-host-keys", is_flag=True, help="Add new SSH host keys to known_hosts without asking."
)
@click.option(
    "--inventory", default="production.py", show_default=True, help="The inventory file to write."
)
def init(inventory: str, add_host_keys: bool, adopt: bool, **typed: str | None) -> None:
    """Write the inventory and the settings of a new site, and check the app and the hosts.

    Prompts for values that you don't pass as options. Exits with 0 if the site can be deployed.
    """
    if typed["old_app"] and not adopt:
        raise click.UsageError("--old-app chooses the app for --adopt: add that option.")
    with showing_refusals():
        from session_cluster.commands.init.answers import Answers
        from session_cluster.commands.init.checking import conclude
        from session_cluster.commands.init.writing import refuse_unusable, write_site
        from session_cluster.features.adoption.init import writing as adoption

        file = Path(expanduser(inventory))
        refuse_unusable(file)
        if adopt:
            to_do = adoption.write_adopted_site(Answers(typed), file, add_host_keys)
        else:
            site, to_do = write_site(Answers(typed), file, add_host_keys)
            to_do = adoption.offer_adoption(typed, site, file, add_host_keys, to_do)
        is_ready = conclude(file, to_do)
    sys.exit(not is_ready)
