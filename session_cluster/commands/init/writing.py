"""Prompts for a new site's settings, writes its files, and checks the app and the hosts."""

from dataclasses import replace
from os.path import lexists
from pathlib import Path
from tempfile import TemporaryDirectory

import click

from roles.app.actuator import CONTEXT_PATH
from roles.app.artifact import Artifact
from roles.app.built_jars import VERSION, for_any_version
from roles.app.configuration import Configuration
from roles.app.dependencies import missing_session_starters
from roles.app.own_values import own_settings
from roles.app.settings import DEFAULT_PROFILE
from roles.engine.errors import RefusedError
from roles.engine.inventory_file import read_inventory
from session_cluster.commands.init.advice import app_errors, explain_sticky, site_warnings
from session_cluster.commands.init.answers import (
    Answers,
    ask_artifact,
    ask_domains,
    ask_journey,
    ask_name,
    ask_ssh_key,
    ask_ssh_user,
    ask_tls,
)
from session_cluster.commands.init.app import (
    actuator_port_property,
    description,
    is_fixed,
    packaged_value,
    public_endpoints,
    suggested_name,
)
from session_cluster.commands.init.checking import check_hosts
from session_cluster.commands.init.database import ask_database
from session_cluster.commands.init.files import NewSite, write_draft, write_files
from session_cluster.commands.init.hosts import NamedHosts
from session_cluster.commands.init.profiles import ask_profiles
from session_cluster.shared.cluster.cluster import GROUPS, Cluster, build_cluster
from session_cluster.shared.cluster.staging import STAGING


def refuse_unusable(inventory: Path) -> None:
    if inventory.suffix != ".py" or inventory.stem in ("all", *GROUPS):
        raise RefusedError(
            f"{inventory} can't be the inventory: choose a name such as staging.py, which isn't "
            "that of a group."
        )
    settings = inventory.parent / "group_data" / inventory.name
    for file in (inventory, settings):
        if lexists(file):
            raise RefusedError(
                f"{file} exists and stays as it is: edit it, delete it to start again, or write "
                "another site with --inventory staging.py."
            )


def write_site(answers: Answers, inventory: Path, adds_keys: bool) -> tuple[NewSite, list[str]]:
    """Write the files of a new site; return the site, and what to fix before its first deploy.

    Raises RefusedError for invalid input, before any file is written.
    """
    artifact = ask_artifact(answers)
    click.echo(description(artifact))
    site = _ask_site(answers, artifact, is_staging=inventory.stem == STAGING)
    with TemporaryDirectory(prefix="site-") as folder:
        site, cluster = _complete_and_validate(site, artifact, Path(folder, inventory.name))
    to_do = list(app_errors(artifact, cluster, inventory))
    write_and_report(site, cluster, inventory)
    if not site.groups["redis"] and not answers.is_given("redis"):
        explain_sticky(artifact, cluster)
    to_do = check_site(
        site, cluster, artifact, inventory, adds_keys, [*site_warnings(artifact, cluster)], to_do
    )
    return site, to_do


def check_site(
    site: NewSite,
    cluster: Cluster,
    artifact: Artifact,
    inventory: Path,
    adds_keys: bool,
    notes: list[str],
    to_do: list[str],
) -> list[str]:
    """Print `notes` and `to_do`, check the hosts, and return `to_do` plus the hosts' errors.

    `to_do` lists the problems that the user must fix before the first deploy.
    """
    for line in [*notes, *to_do]:
        click.echo(f"\n{line}")
    # Check the hosts last, because that may prompt the user or take a while.
    errors = check_hosts(
        site, cluster.settings, artifact, inventory, adds_keys, is_app_ready=not to_do
    )
    for error in errors:
        click.echo(f"\n{error}")
    return [*to_do, *errors]


def ask_login(answers: Answers, site: NewSite) -> NewSite:
    hosts = site.hosts.values()
    if answers.is_given("ssh_user") or not all(host.has_user for host in hosts):
        user = ask_ssh_user(answers)
    else:
        users = {host.user for host in hosts}
        user = users.pop() if len(users) == 1 else ""
    return replace(site, ssh_user=user, ssh_key=ask_ssh_key(answers))


def _ask_site(answers: Answers, artifact: Artifact, is_staging: bool) -> NewSite:
    name, domains = ask_name(answers, suggested_name(artifact)), ask_domains(answers)
    tls, hosts = ask_tls(answers, domains), NamedHosts()
    hosts.ask(answers, uses_redis=not missing_session_starters(artifact))
    jar = for_any_version(artifact.path)
    if VERSION.search(jar.name):
        click.echo(
            "app_jar names this exact version, because the folder contains several versions. "
            "Update app_jar for each release."
        )
    site = NewSite(
        name=name, jar=str(jar), hosts=hosts.by_name, groups=hosts.groups, domains=domains, tls=tls
    )
    site, profiles = ask_login(answers, site), ask_profiles(answers, artifact)
    active_profiles = profiles or DEFAULT_PROFILE
    context_path = packaged_value(artifact, active_profiles, CONTEXT_PATH)
    journey = ask_journey(answers, context_path if is_fixed(context_path) else "")
    return replace(
        site,
        has_chosen_name=answers.is_given("name"),
        public_endpoints=public_endpoints(artifact),
        spring_profiles=profiles,
        spring_properties=actuator_port_property(artifact, active_profiles),
        journey=journey,
        database=ask_database(answers, artifact, active_profiles, is_staging),
    )


def _complete_and_validate(
    site: NewSite, artifact: Artifact, draft: Path
) -> tuple[NewSite, Cluster]:
    """Add the app's Spring values, such as its port, to the site's settings.

    To validate the result, write a temporary inventory to the path `draft` and load that file.
    Return the updated site and the loaded inventory.
    """
    cluster = read_like_a_deploy(site, draft)
    completed = with_own_values(site, artifact, cluster)
    return completed, cluster if completed == site else read_like_a_deploy(completed, draft)


def read_like_a_deploy(site: NewSite, inventory: Path) -> Cluster:
    """Write the site to the temporary `inventory`, and load it as a deploy would.

    Raises RefusedError if the settings are invalid.
    """
    return build_cluster(read_inventory(str(write_draft(site, inventory))))


def write_and_report(site: NewSite, cluster: Cluster, inventory: Path) -> None:
    write_files(site, inventory)
    (inventory.parent / "known_hosts").touch()
    click.echo(f"Wrote {inventory} and {inventory.parent / 'group_data' / inventory.name}.")
    profile = cluster.settings.session_profile
    effect = "Redis stores the sessions" if profile.in_redis else "each visitor stays on one server"
    click.echo(f'session_profile is "{profile}": {effect}.')


def with_own_values(site: NewSite, artifact: Artifact, draft: Cluster) -> NewSite:
    """Copy values from the app's Spring properties into the site's settings; return the new site.

    The kit controls the app's port and Redis namespace, so its defaults would
    override the app's values. `draft` holds the site's hosts and original settings.
    """
    own = own_settings(Configuration(artifact, draft.settings, {}))
    kept = {
        name: value
        for name, value in own.items()
        if name not in site.more and value != getattr(draft.settings, name)
    }
    return replace(site, own_values=kept)
