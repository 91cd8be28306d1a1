"""Refuses to replace another inventory's site or use its servers, or to erase a secret in use."""

from functools import cache

from pyinfra.api.state import StateStage

from roles.app.revisions import ORIGINAL
from roles.engine.pyinfra_internals import file_of
from roles.engine.steps.once import Once
from session_cluster.shared.comparison.app_changes import AppChange
from session_cluster.shared.comparison.front import desired_front, running_front
from session_cluster.shared.comparison.inventories import Deployed, is_another_site, name_of
from session_cluster.shared.comparison.reading import app_changes
from session_cluster.shared.comparison.staging import staging_error
from session_cluster.shared.run.run import Run


def destruction_error(run: Run) -> str:
    """Return an error that says what would be destroyed and how to allow it; "" if all is safe."""
    return _cached_error(run, run.stage).get()


@cache
def _cached_error(run: Run, stage: StateStage) -> Once[str]:
    def decide() -> str:
        if _undoes_adoption(run):
            # This command restores the hand-made app that ran before the kit took over. The kit
            # can't compare that app's configuration with the running app's configuration. Assume
            # that they differ, which makes the check for a wrong inventory stricter.
            return _another_site_error(run, has_other_configuration=True)
        changes = app_changes(run)
        differs = any(each.has_other_configuration for each in changes)
        return (
            _another_site_error(run, differs)
            or _emptied_secrets_error(run, changes)
            or staging_error(run)
        )

    return Once(decide)


def _undoes_adoption(run: Run) -> bool:
    return run.command.rolls_back and run.settings.release == ORIGINAL


def _another_site_error(run: Run, has_other_configuration: bool) -> str:
    settings, inventory = run.settings, file_of(run.inventory)
    if settings.replace_site or inventory is None:
        return ""
    desired = desired_front(settings)
    effect = (
        "stop it, and bring back the site from before its adoption"
        if _undoes_adoption(run)
        else f"replace it with its own settings, for {desired}"
    )
    for member in run.members:
        facts = run.facts(member)
        site = Deployed(
            facts.site_inventory, facts.site_inventory_path, running_front(run.paths, facts)
        )
        if is_another_site(site, inventory, desired, has_other_configuration):
            names = f" for {site.front}" if site.front else ""
            source = site.path if site.name == name_of(inventory) else site.name
            return (
                f"{member.name} runs the site {settings.app_name}{names}, deployed from "
                f"{source or 'an unknown inventory'}. {inventory.name} would {effect}. "
                "Nothing was changed.\n"
                "For a second site, give it its own app_name, app_port and session_namespace. "
                "If it is the same site, or should replace it, add --data replace_site=true."
            )
    return ""


def _emptied_secrets_error(run: Run, changes: list[AppChange]) -> str:
    settings = run.settings
    if not run.command.installs_jar:
        return ""
    emptied = {name for each in changes for name in each.emptied_secrets(settings)}
    if not (refused := emptied.difference(settings.allow_empty.split(","))):
        return ""
    has_empty_file = settings.app_env_file and not settings.env_file_variables
    cause = f" {settings.app_env_file} has no variables." if has_empty_file else ""
    return (
        f"The running app has a secret in {', '.join(sorted(refused))}, which would become empty."
        f"{cause} Nothing was changed.\n"
        "Check where the value comes from: CI pipelines pass an empty string if a secret's name is "
        "misspelt. If the value should be empty, add --data "
        f"allow_empty={','.join(sorted(emptied))}."
    )
