"""Lets the operator choose a new site's Spring profiles.

The profiles that a JAR activates are its developer's default, often `dev`. They may turn on test
users and debugging pages, so `init` never copies them unasked.
"""

from collections.abc import Iterator

import click

from roles.app.artifact import Artifact
from roles.app.jar_properties import DEFAULT, active_properties, effective, list_elements
from roles.app.settings import DEFAULT_PROFILE, Profiles
from roles.engine.errors import RefusedError
from roles.engine.short_messages import shortened
from session_cluster.commands.init.answers import Answers, check_type
from session_cluster.commands.init.app import own_profiles
from session_cluster.shared.cluster.jar_checks import ACTIVE, other_profiles
from session_cluster.shared.cluster.settings import Settings


def ask_profiles(answers: Answers, artifact: Artifact) -> str:
    """Return the setting spring_profiles; "" leaves the setting at the kit's default."""
    active = own_profiles(artifact)
    fallback = list_elements(effective(active_properties(artifact.documents, ""), DEFAULT))
    packaged = active or ",".join(fallback)
    if packaged in ("", DEFAULT_PROFILE):
        return packaged
    if not answers.can_ask:
        return ""
    click.echo(
        f"The JAR has {ACTIVE if active else DEFAULT}={shortened(packaged)}, which may be meant "
        "for development."
    )
    default = DEFAULT_PROFILE if _has_configuration_for(artifact, DEFAULT_PROFILE) else None
    question = "The site's Spring profiles, separated by commas"
    return answers.ask("spring_profiles", question, default, _valid_profiles)


def _has_configuration_for(artifact: Artifact, profile: str) -> bool:
    return any(
        each.applies(frozenset([profile])) and not each.applies(frozenset())
        for each in artifact.documents
    )


def _valid_profiles(text: str) -> None:
    error = "Expected profiles such as prod or prod,eu. For an app without profiles, type default."
    if not text:
        raise RefusedError(error)
    check_type(Profiles, text, error)


def undecided_profiles(artifact: Artifact, settings: Settings) -> Iterator[str]:
    """Yield what to do if the first deploy would be refused because nobody has chosen profiles."""
    if other_profiles(artifact, settings):
        yield (
            f"The JAR has {ACTIVE}={shortened(own_profiles(artifact))}, which may be meant for "
            "development. Choose the site's profiles in group_data/, as in "
            f'spring_profiles = "{DEFAULT_PROFILE}".'
        )
