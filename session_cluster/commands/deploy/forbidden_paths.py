"""Refuses or lists the paths in the app's configuration that its sandbox forbids."""

from collections.abc import Iterator

from roles.app.artifact import Artifact
from roles.app.configuration import Configuration
from roles.app.sandbox_paths import ForbiddenPath, forbidden_paths
from session_cluster.shared.cluster.accepting import difference_id
from session_cluster.shared.cluster.harms import Harm
from session_cluster.shared.run.run import Run
from session_cluster.shared.run.running_apps import running_apps


def forbidden_path_harms(run: Run, artifact: Artifact) -> Iterator[Harm]:
    """Yield the paths that the app is sure to need, unless it already runs with them.

    An app that runs with such a path may have a drop-in or a link that the kit doesn't know.
    """
    certain = [each for each in _forbidden(run, artifact) if each.is_certain]
    running = [app.configuration for app in running_apps(run)] if certain else []
    new = Configuration(artifact, run.settings, run.decision.secrets)
    for each in certain:
        if not any(_has_same(each.name, old, new) for old in running):
            yield Harm(each.sentence, difference_id("sandbox", each.name))


def forbidden_path_warnings(run: Run, artifact: Artifact) -> list[str]:
    is_changing = any(map(run.needs_update, run.cluster.app))
    return [each.sentence for each in _forbidden(run, artifact)] if is_changing else []


def _forbidden(run: Run, artifact: Artifact) -> list[ForbiddenPath]:
    return forbidden_paths(artifact, run.settings, run.decision.secrets)


def _has_same(name: str, old: Configuration, new: Configuration) -> bool:
    if name.startswith("-"):
        return name in old.value("JAVA_OPTS")
    return old.value(name) == new.value(name)
