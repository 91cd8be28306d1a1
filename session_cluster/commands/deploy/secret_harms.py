"""Finds the rollbacks in which neither today's secrets nor the earlier ones are surely right."""

from collections.abc import Collection, Iterator
from dataclasses import replace

from session_cluster.shared.cluster.accepting import difference_id
from session_cluster.shared.cluster.database_urls import address
from session_cluster.shared.cluster.harms import Harm
from session_cluster.shared.comparison.app_changes import AppChange, AppSetup
from session_cluster.shared.comparison.reading import app_changes
from session_cluster.shared.run.run import Run

DEPLOY_INSTEAD = "deploy its JAR with the right settings and secrets instead (--data app_jar=…)"


def returning_secrets(run: Run) -> list[str]:
    """Return the names of the secrets that get an earlier value, or that were removed since."""
    restoration = run.decision.restoration
    return restoration.restored_secrets().differing_from(restoration.todays_secrets())


def secret_harms(run: Run) -> Iterator[Harm]:
    if not (changes := app_changes(run)):
        return
    restoration = run.decision.restoration
    stored, today = restoration.stored_secrets(), restoration.todays_secrets()
    differing = today.differing_from(stored)
    replaced = [name for name in differing if name in stored.by_name]
    removed = [
        name
        for name, value in stored.by_name.items()
        if name not in today.by_name and value not in today.by_name.values()
    ]
    # A secret that was removed while another one was added may have been replaced under a new name.
    renamed = removed if set(differing) - set(replaced) else []
    names = {*stored.by_name, *today.by_name}
    others = [_without(names, each) for each in changes]
    if restoration.keeps_secrets:
        yield from _returning(renamed)
        yield from _sent_elsewhere(replaced, others)
    elif not restoration.undoes_last_deploy or any(map(_changes_settings, others)):
        yield from _returning([*replaced, *renamed])


def _returning(names: Collection[str]) -> Iterator[Harm]:
    if names:
        yield Harm(
            f"The rollback would bring back the earlier value of {', '.join(names)}, and the kit "
            "can't tell whether that has leaked, or whether today's secrets are wrong. If it has "
            f"leaked, {DEPLOY_INSTEAD}, or choose another revision with --data release=NAME.",
            difference_id("earlier secrets", *names),
        )


def _sent_elsewhere(replaced: Collection[str], changes: Collection[AppChange]) -> Iterator[Harm]:
    moved = sorted({name for each in changes for name in _urls_of_other_servers(each)})
    if replaced and moved:
        yield Harm(
            f"The rollback would keep today's value of {', '.join(replaced)}, but point "
            f"{', '.join(moved)} to an earlier server. If a secret belongs to today's server, "
            f"{DEPLOY_INSTEAD}.",
            difference_id("secrets for another server", *moved),
        )


def _urls_of_other_servers(change: AppChange) -> Iterator[str]:
    before, after = (
        {**each.properties, **change.listed_variables(each)}
        for each in (change.before, change.after)
    )
    for name in before.keys() & after.keys():
        if "://" in after[name] and address(before[name]) != address(after[name]):
            yield name


def _changes_settings(change: AppChange) -> bool:
    return change.before.profile != change.after.profile or any(change.sentences())


def _without(secrets: Collection[str], change: AppChange) -> AppChange:
    def settings_of(setup: AppSetup) -> AppSetup:
        variables = {name: each for name, each in setup.variables.items() if name not in secrets}
        files = {name: each for name, each in setup.files.items() if name not in secrets}
        return replace(setup, variables=variables, files=files)

    return replace(change, before=settings_of(change.before), after=settings_of(change.after))
