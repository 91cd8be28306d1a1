"""Describes changed settings for the plan, the list of changes that a command prints in advance.

This module also records two things on the hosts for later plans. The first is the name of the
inventory, so that a plan can report that the site was last deployed from another inventory. The
second is which of the app's Spring properties the kit overrides, so that each override is reported
only once.
"""

from collections.abc import Iterator
from functools import cache
from os import fsencode
from pathlib import Path
from urllib.parse import quote

from pyinfra.api.state import StateStage

from roles.app.own_files import read_env_file
from roles.app.own_values import Override
from roles.engine.declared_script import Script
from roles.engine.member import Member
from roles.engine.pyinfra_internals import file_of
from roles.engine.steps.changes import Commands, script_step, step
from roles.lb import steps as lb
from session_cluster.shared.cluster.facts import HostFacts
from session_cluster.shared.comparison.app_changes import AppChange
from session_cluster.shared.comparison.front import (
    desired_front,
    front_changes,
    running_front,
    site_file_changes,
)
from session_cluster.shared.comparison.inventories import name_of
from session_cluster.shared.comparison.overrides import overrides_of
from session_cluster.shared.comparison.reading import app_changes
from session_cluster.shared.run.run import Run

RECORD_SITE_SCRIPT = Script(
    "session_cluster/shared/comparison/scripts/record_site.sh", inputs="text"
)


def announced_changes(run: Run, routing: lb.Routing) -> list[str]:
    """Return the plan's sentences on how the desired settings differ from the running settings.

    `routing` describes where nginx will send requests after the cutover to the new release.
    """
    changes = app_changes(run)
    sentences = [
        *_other_inventory(run),
        *(sentence for each in changes for sentence in each.sentences()),
        *(
            sentence
            for each in run.cluster.lb
            for sentence in _nginx_change_sentences(run, each, routing)
        ),
        *_kept_secrets(run),
        *_secret_warnings(run, changes),
        *_new_overrides(run),
    ]
    return list(dict.fromkeys(sentences))


def _other_inventory(run: Run) -> Iterator[str]:
    if inventory := file_of(run.inventory):
        recorded = {run.facts(member).site_inventory for member in run.members}
        for name in sorted(recorded - {"", name_of(inventory)}):
            yield f"The site was last deployed from another inventory, {name}."


def _nginx_change_sentences(run: Run, member: Member, routing: lb.Routing) -> Iterator[str]:
    facts, paths = run.facts(member), run.paths
    if not (running := running_front(paths, facts)):
        return
    yield from front_changes(running, desired_front(run.settings))
    texts = {file.path: file.text for file in lb.installed_files(run, member, routing)}
    before, after = facts.nginx_files.get(paths.site_link, ""), texts[paths.site_file]
    if before.strip() != after.strip():
        yield from site_file_changes(before, after)
    if run.settings.nginx_site and lb.has_new_own_site(run, member, routing):
        yield "The server blocks of nginx_site change."
    elif facts.own_site_sum and not run.settings.nginx_site:
        yield "The kit's server blocks replace those of nginx_site."


def _kept_secrets(run: Run) -> Iterator[str]:
    if not run.decision.restores_revision:
        return
    outdated = filter(run.needs_update, run.cluster.app)
    if names := {n for each in outdated for n in run.decision.restoration.restored(each).kept}:
        yield f"These secrets keep today's values: {', '.join(sorted(names))}."


def _secret_warnings(run: Run, changes: list[AppChange]) -> Iterator[str]:
    """Yield warnings about new or changed secrets that are empty or may have been misparsed."""
    is_first = not any(run.facts(server).healthy for server in run.cluster.app)
    doubts = read_env_file(run.settings.app_env_file).doubts
    for name, value in run.decision.secrets.items():
        if is_first or any(each.before.variables.get(name) != value for each in changes):
            if not value.strip():
                yield f"The secret {name} is empty."
            elif name in doubts:
                yield doubts[name]


@cache
def _overrides(run: Run) -> list[Override]:
    artifact = run.decision.artifact
    return overrides_of(run.cluster, artifact, run.decision.secrets) if artifact else []


def _new_overrides(run: Run) -> Iterator[str]:
    known = {mark for server in run.cluster.app for mark in run.facts(server).named_overrides}
    return (each.sentence for each in _overrides(run) if each.mark not in known)


def _must_record(run: Run, facts: HostFacts, inventory: Path) -> bool:
    if facts.site_inventory == name_of(inventory):
        return False
    recorded = Path(facts.site_inventory_path)
    is_renamed = recorded.parent == inventory.parent and not recorded.exists()
    if is_renamed or not facts.site_inventory or run.settings.replace_site:
        return True
    # The site was last deployed from another inventory, for example a pipeline's inventory. Record
    # the current inventory's name, but don't count that update as a change in the plan.
    # pyinfra calls each step twice: to build the plan, and then to execute the step. Returning
    # False in the first call keeps the update out of the plan.
    return run.stage == StateStage.Execute


@step("Record the site's inventory and overrides")
def record_site(run: Run, member: Member) -> Commands:
    facts, inventory = run.facts(member), file_of(run.inventory)
    if run.failure or inventory is None:
        return
    marks = {each.mark for each in _overrides(run)} if member in run.cluster.app else set()
    if set(facts.named_overrides) != marks or _must_record(run, facts, inventory):
        lines = [
            f"site_inventory {quote(fsencode(name_of(inventory)))}",
            f"site_inventory_path {quote(fsencode(inventory))}",
            *(f"named_override {mark}" for mark in sorted(marks)),
        ]
        yield script_step(run, RECORD_SITE_SCRIPT, {"text": "".join(f"{line}\n" for line in lines)})
