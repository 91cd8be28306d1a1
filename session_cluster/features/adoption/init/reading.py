"""Reads a running hand-made site over SSH for `init --adopt`, and derives settings and files."""

import os
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from os.path import abspath
from pathlib import Path
from posixpath import basename
from tempfile import TemporaryDirectory

import click

from roles.app.actuator import CONTEXT_PATH
from roles.app.artifact import Artifact, read_artifact
from roles.engine.errors import RefusedError
from session_cluster.commands.init.answers import Answers, ask_artifact, ask_journey, ask_name
from session_cluster.commands.init.app import description, suggested_name
from session_cluster.commands.init.files import NewSite, write_draft
from session_cluster.commands.init.other_sites import free_ports
from session_cluster.features.adoption.known_differences import (
    FORWARDED_HEADERS,
    actuator_difference,
)
from session_cluster.features.adoption.old_site.converted_settings import (
    ASKED_PROPERTIES,
    carry_over,
)
from session_cluster.features.adoption.old_site.files import AdoptedFiles
from session_cluster.features.adoption.old_site.front import RunningApp
from session_cluster.features.adoption.old_site.launch_configuration import differences
from session_cluster.features.adoption.old_site.site_choice import OldSite, find_site
from session_cluster.features.adoption.old_site.spring_query import ask_spring
from session_cluster.features.adoption.old_site.survey import SUDO_PASSWORD, OldHost
from session_cluster.shared.cluster.cluster import GROUPS
from session_cluster.verify.host_keys import compare
from session_cluster.verify.target import Target, open_target

# The Actuator endpoints that the kit doesn't block on an adopted site, because monitoring tools and
# front ends often request them. The app or the operator's nginx file may still block them.
PUBLIC_ENDPOINTS = ["health", "info"]


@contextmanager
def _logged_in(site: NewSite, inventory: Path, adds_keys: bool) -> Iterator[Target]:
    """Connect to the hosts over SSH, using a temporary inventory.

    The real inventory can only be written once the kit knows which hosts run nginx or the app.
    """
    known_hosts = {"ssh_known_hosts_file": abspath(inventory.parent / "known_hosts")}
    with TemporaryDirectory(prefix="site-") as folder:
        draft = write_draft(
            replace(site, more={**site.more, **known_hosts}), Path(folder, inventory.name)
        )
        if not compare(str(draft), adds_keys):
            raise RefusedError(
                "Not all SSH keys are known yet. Compare them, and run this again with "
                "--add-host-keys."
            )
        with open_target(str(draft)) as target:
            if errors := target.connect():
                raise RefusedError("\n".join(errors))
            yield target


@dataclass(frozen=True)
class Adopted:
    """The adopted site's settings and files, with notes and required actions for the operator."""

    site: NewSite
    files: AdoptedFiles
    notes: list[str]
    to_do: list[str]


def read_site(answers: Answers, draft: NewSite, inventory: Path, adds_keys: bool) -> Adopted:
    """Inspect the running site, and derive the kit's settings from it; raises RefusedError.

    `draft` supplies the hosts and the SSH login.
    """
    sudo = {"sudo_password_from": SUDO_PASSWORD} if os.environ.get(SUDO_PASSWORD) else {}
    files = AdoptedFiles(inventory)
    with _logged_in(replace(draft, more=sudo), inventory, adds_keys) as target:
        hosts = [OldHost(target, member) for member in target.cluster.members]
        old = find_site(hosts, draft.domains, answers.given("old_app"))
        click.echo("\n".join(old.sentences()))
        first = old.instances[0]
        artifact, jar = _artifact(answers, first, files)
        click.echo(description(artifact))
        name = _ask_free_name(answers, artifact, hosts, old)
        defaults = target.cluster.settings.model_copy(update={"app_name": name})
        ports = free_ports([port for host in hosts for port in host.survey.ports], first.port)
        click.echo(f"Asking Spring on {first.host.name} for the app's configuration.")
        answer = ask_spring(first, ASKED_PROPERTIES)
        carried = carry_over(first, answer, artifact, defaults, ports, old.has_both_schemes)
        notes = [*carried.notes, *old.nginx_notes(), *differences(old.instances)]
        if artifact.sha256 != first.host.checksum(first.process.jar):
            notes.append(
                f"{jar} is not the JAR that runs now, so the first deploy is also a new release. "
                "The kit can't judge its migrations."
            )
    site = replace(
        _with_host_groups(draft, old),
        name=name,
        jar=jar,
        domains=(),
        public_endpoints=PUBLIC_ENDPOINTS,
        spring_properties=carried.properties,
        journey=ask_journey(answers, answer.value(CONTEXT_PATH)),
        more={
            **carried.settings,
            **files.add_secrets(carried),
            **files.add_nginx(old, name),
            # Disable the kit's limits per client address, because the hand-made site didn't have
            # them. Any limits in the site's own nginx file still apply.
            "connections_per_address": 0,
            "uploads_per_address": 0,
            **sudo,
        },
    )
    unused = draft.hosts.keys() - site.hosts.keys()
    notes += [
        f"{each} runs neither nginx nor the app, and stays out of the inventory." for each in unused
    ]
    notes += [*actuator_difference(artifact, PUBLIC_ENDPOINTS), FORWARDED_HEADERS]
    return Adopted(site, files, notes, [*carried.to_do, *old.nginx_to_do()])


def _artifact(answers: Answers, running: RunningApp, files: AdoptedFiles) -> tuple[Artifact, str]:
    """Return the JAR to deploy, and the value for the setting app_jar.

    Without the option --jar, the running JAR is downloaded from the host.
    """
    if answers.is_given("jar"):
        artifact = ask_artifact(answers)
        return artifact, str(artifact.path)
    name, content = basename(running.process.jar), running.host.read(running.process.jar)
    with TemporaryDirectory(prefix="site-") as folder:
        Path(folder, name).write_bytes(content)
        return read_artifact(Path(folder, name)), files.add_jar(name, content)


def _ask_free_name(answers: Answers, artifact: Artifact, hosts: list[OldHost], old: OldSite) -> str:
    """Prompt for an app name that isn't in use on the hosts.

    Even the name of the hand-made site's service is unavailable. That service remains installed, so
    that the kit can roll back to the hand-made site.
    """

    def is_taken(name: str) -> bool:
        is_upstream = any(
            name in front.upstream_names(routes) for front, routes in old.routes.items()
        )
        return is_upstream or any(host.has_name(name) for host in hosts)

    def refuse_taken(name: str) -> None:
        if is_taken(name):
            raise RefusedError(
                f"The old site has the name {name}, and keeps it: choose another one, such as "
                f"{name[:26]}-site."
            )

    suggested = suggested_name(artifact)
    return ask_name(
        answers, f"{suggested[:26]}-site" if is_taken(suggested) else suggested, refuse_taken
    )


def _with_host_groups(site: NewSite, old: OldSite) -> NewSite:
    """Assign nginx's hosts to the inventory group `lb`, and the app's hosts to the group `app`.

    Drop all other hosts. Also record the address at which nginx reaches each app server, unless
    that is a loopback address.
    """
    lbs = [front.host.name for front in old.routes]
    apps = [each.host.name for each in old.instances]
    groups = dict(zip(GROUPS, (lbs, list(dict.fromkeys(apps)), []), strict=True))
    hosts = {name: host for name, host in site.hosts.items() if name in lbs + apps}
    known = {e.host.name: e.address for e in old.instances if not e.is_local}
    return replace(site, hosts=hosts, groups=groups, known_addresses=known)
