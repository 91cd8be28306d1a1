"""Writes the files of a site that already runs on the hosts."""

from collections.abc import Mapping
from pathlib import Path
from tempfile import TemporaryDirectory

import click

from roles.app.artifact import read_artifact
from roles.engine.steps.failures import can_ask
from session_cluster.commands.init.advice import app_errors, site_warnings
from session_cluster.commands.init.answers import Answers, ask_domains
from session_cluster.commands.init.files import NewSite
from session_cluster.commands.init.hosts import NamedHosts
from session_cluster.commands.init.writing import (
    ask_login,
    check_site,
    read_like_a_deploy,
    write_and_report,
)
from session_cluster.features.adoption.init.reading import read_site
from session_cluster.features.adoption.old_site.site_choice import running_site


def write_adopted_site(answers: Answers, inventory: Path, adds_keys: bool) -> list[str]:
    """Write the site's files, and return what to fix before its first deploy."""
    return _adopt(answers, ask_login(answers, _hosts_to_read(answers)), inventory, adds_keys)


def offer_adoption(
    typed: Mapping[str, str | None],
    site: NewSite,
    inventory: Path,
    adds_keys: bool,
    to_do: list[str],
) -> list[str]:
    """Offer to adopt a site that is in the new site's way; return what is left to fix."""
    settings = inventory.parent / "group_data" / inventory.name
    if found := running_site(inventory) if to_do else None:
        click.echo(
            f"\n{found} `init --adopt` moves it in, with its settings, its nginx file and its "
            "sessions."
        )
        if can_ask() and click.confirm("Do that instead?"):
            inventory.unlink()
            settings.unlink()
            return _adopt(Answers({**typed, "name": None}), site, inventory, adds_keys)
        click.echo(f"To do that, delete {inventory} and {settings}, and add --adopt.")
    return to_do


def _adopt(answers: Answers, login: NewSite, inventory: Path, adds_keys: bool) -> list[str]:
    for name in ("tls", "database", "redis"):
        if answers.is_given(name):
            click.echo(f"--{name} is ignored: an adopted site keeps what it has.")
    names = list(login.hosts)
    groups = {"lb": names, "app": names, "redis": list[str]()}
    draft = NewSite(
        name="site",
        jar="site.jar",
        hosts=login.hosts,
        groups=groups,
        ssh_user=login.ssh_user,
        ssh_key=login.ssh_key,
        domains=login.domains,
    )
    found = read_site(answers, draft, inventory, adds_keys)
    with TemporaryDirectory(prefix="site-") as folder:
        found.files.write(Path(folder))
        site, cluster = found.site, read_like_a_deploy(found.site, Path(folder, inventory.name))
        artifact = read_artifact(cluster.settings.jar)
        to_do = [*found.to_do, *app_errors(artifact, cluster, inventory)]
        notes = [*found.notes, *site_warnings(artifact, cluster)]
        found.files.write(inventory.parent)
        write_and_report(site, cluster, inventory)
        click.echo(found.files.written)
        return check_site(site, cluster, artifact, inventory, adds_keys, notes, to_do)


def _hosts_to_read(answers: Answers) -> NewSite:
    hosts = NamedHosts()
    hosts.ask(answers, uses_redis=False)
    domains = ask_domains(answers) if answers.is_given("domain") else []
    return NewSite(name="", jar="", hosts=hosts.by_name, groups=hosts.groups, domains=domains)
