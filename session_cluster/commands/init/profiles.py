"""Lets the operator choose a new site's Spring profiles.

The profiles that a JAR activates are its developer's default, often `dev`. They may turn on test
users and debugging pages, so `init` never copies them unasked.
"""

from collections.abc import Iterator

import click

from roles.app.artifact import Artifact
from roles.app.default_profile import displaced_in, displaced_profiles
from roles.app.settings import DEFAULT_PROFILE, Profiles
from roles.engine.errors import RefusedError
from session_cluster.commands.init.answers import Answers, check_type
from session_cluster.shared.cluster.settings import Settings


def ask_profiles(answers: Answers, artifact: Artifact) -> str:
    """Return the setting spring_profiles; "" leaves the setting at the kit's default."""
    profiles = displaced_in(artifact.documents, {}, {})
    if not (profiles and answers.can_ask):
        return ""
    click.echo(_description(profiles))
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
    if profiles := displaced_profiles(artifact, settings):
        yield (
            f"{_description(profiles)} Choose the site's profiles in group_data/, as in "
            f'spring_profiles = "{DEFAULT_PROFILE}".'
        )


def _description(profiles: list[str]) -> str:
    return (
        f"By itself, the JAR runs with the Spring profile {','.join(profiles)}, which may be meant "
        "for development."
    )
