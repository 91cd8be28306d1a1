"""Asks about a new site, writes its files, and checks the app and the hosts."""

from collections.abc import Mapping
from os.path import lexists
from pathlib import Path
from shlex import quote
from tempfile import TemporaryDirectory

import click

from roles.app.artifact import Artifact
from roles.app.dependencies import (
    actuator_starter,
    session_starters,
)
from roles.engine.errors import RefusedError
from roles.engine.inventory_file import read_inventory
from session_cluster.cluster.cluster import GROUPS, Cluster, build_cluster
from session_cluster.init.addresses import find_addresses
from session_cluster.init.advice import app_errors, explain_sticky, site_warnings
from session_cluster.init.answers import (
    Answers,
    ask_artifact,
    ask_domains,
    ask_journey,
    ask_name,
    ask_ssh_key,
    ask_ssh_user,
)
from session_cluster.init.app import (
    description,
    is_fixed,
    own_places,
    own_profiles,
)
from session_cluster.init.database import ask_database
from session_cluster.init.files import Site, render_site
from session_cluster.init.hosts import Hosts
from session_cluster.init.readiness import deploy_error, host_errors
from session_cluster.verify.host_keys import compare


def write_site(inventory: Path, supplied: Mapping[str, str | None], adds_keys: bool) -> bool:
    """Write the files of a new site, and return whether it can be deployed.

    Raises RefusedError before it has written anything.
    """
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
    answers = Answers(supplied)
    artifact = ask_artifact(answers)
    click.echo(description(artifact))
    site = _ask_site(answers, artifact)
    cluster = _read_like_a_deploy(site, inventory.name)
    to_do = list(app_errors(site, artifact, cluster))
    _write(site, inventory)
    (inventory.parent / "known_hosts").touch()
    click.echo(f"Wrote {inventory} and {settings}.")
    if not site.groups["redis"] and not answers.is_given("redis"):
        explain_sticky(artifact, cluster)
    for line in [*site_warnings(artifact, cluster), *to_do]:
        click.echo(f"\n{line}")
    # The hosts come last, because they may need an answer or take a while.
    for error in check_hosts(site, artifact, inventory, adds_keys, is_app_ready=not to_do):
        click.echo(f"\n{error}")
        to_do.append(error)
    then = "Then deploy" if to_do else "Everything is ready. Deploy"
    click.echo(f"\n{then}: session-cluster deploy {quote(str(inventory))}")
    return not to_do


def _ask_site(answers: Answers, artifact: Artifact) -> Site:
    name, domains, hosts = ask_name(answers, artifact), ask_domains(answers), Hosts()
    hosts.ask(answers, uses_redis=not session_starters(artifact))
    if answers.is_given("ssh_user") or not all(host.has_user for host in hosts.by_name.values()):
        user = ask_ssh_user(answers)
    else:
        users = {host.user for host in hosts.by_name.values()}
        user = users.pop() if len(users) == 1 else ""
    key, profiles = ask_ssh_key(answers), own_profiles(artifact)
    places = {name: value for name, value in own_places(artifact).items() if is_fixed(value)}
    journey = ask_journey(answers, places)
    database = ask_database(answers, artifact, profiles)
    lacks_actuator = actuator_starter(artifact) or artifact.may_guard_actuator
    return Site(
        name=name,
        jar=str(artifact.path),
        hosts=hosts.by_name,
        groups=hosts.groups,
        ssh_user=user,
        ssh_key=key,
        domains=domains,
        readiness_path=str(journey[0]["get"]) if journey and lacks_actuator else "",
        spring_profiles=profiles if is_fixed(profiles) else "",
        spring_properties=places,
        journey=journey,
        database=database,
    )


def _write(site: Site, inventory: Path) -> None:
    texts, settings = render_site(site), inventory.parent / "group_data" / inventory.name
    try:
        settings.parent.mkdir(parents=True, exist_ok=True)
        for file, text in ((inventory, texts["hosts"]), (settings, texts["settings"])):
            # Bytes of a path that aren't UTF-8 become escapes in Python's strings.
            file.write_text(text, encoding="utf-8", errors="backslashreplace")
    except OSError as error:
        raise RefusedError(
            f"{inventory.name} can't be written ({error.strerror}): choose another --inventory."
        ) from None


def _read_like_a_deploy(site: Site, inventory: str) -> Cluster:
    """Validate the files before they are written to their places; raises RefusedError."""
    # The hosts' own addresses are not known yet, and nothing connects to these.
    placeholders = {name: f"2001:db8::{number}" for number, name in enumerate(site.hosts, 1)}
    with TemporaryDirectory(prefix="site-") as folder:
        _write(site.with_addresses(placeholders), Path(folder, inventory))
        return build_cluster(read_inventory(f"{folder}/{inventory}"))


def check_hosts(
    site: Site, artifact: Artifact, inventory: Path, adds_keys: bool, is_app_ready: bool
) -> list[str]:
    """Log in, write the hosts' own addresses to the inventory, and return what must be fixed."""
    try:
        if not compare(str(inventory), adds_keys):
            return [
                "Not all SSH keys are known yet. Compare them, and add them with: session-cluster "
                f"host-keys {quote(str(inventory))} --add"
            ]
        addresses = find_addresses(inventory)
        _write(site.with_addresses(addresses), inventory)
        for name, address in addresses.items():
            roles = ", ".join(group for group, names in site.groups.items() if name in names)
            click.echo(f"{name} ({roles}) has the address {address}.")
        errors = list(host_errors(inventory, artifact))
    except RefusedError as error:
        return [str(error)]
    if is_app_ready and not errors and (refusal := deploy_error(inventory)):
        return [refusal]
    return errors
