"""Completes the settings with the paths and cookie properties that a JVM has reported."""

from collections.abc import Sequence

from roles.agent.slots.reported import ReportedProperties
from roles.app.actuator import BASE_PATH, CONTEXT_PATH, SERVLET_PATH
from roles.app.environment import COOKIE, configured_cookie_value
from session_cluster.shared.cluster.journey import JourneyStep, StartPageStep
from session_cluster.shared.cluster.settings import Settings


def with_reported(settings: Settings, reported: ReportedProperties) -> Settings:
    """Return the settings as if they named the app's values. Never render the app's files so."""
    cookie = {
        f"{COOKIE}.{attribute}": value
        for attribute, value in reported.cookie.items()
        if configured_cookie_value(settings, attribute) is None
    }
    if not (properties := _paths(reported) | cookie):
        return settings
    changes = {
        "spring_properties": {**settings.spring_properties, **properties},
        "journey": at_start_page(settings.journey, reported),
    }
    return settings.model_copy(update=changes)


def _paths(reported: ReportedProperties) -> dict[str, str]:
    if reported.start_page is None or reported.context_path is None:
        return {}
    site = reported.start_page.removesuffix("/")
    paths = {
        CONTEXT_PATH: reported.context_path,
        SERVLET_PATH: site.removeprefix(reported.context_path),
    }
    if reported.actuator and reported.actuator.startswith(reported.start_page):
        paths[BASE_PATH] = reported.actuator.removeprefix(site)
    return paths


def at_start_page(
    journey: Sequence[JourneyStep], reported: ReportedProperties
) -> list[JourneyStep]:
    """Move the default journey to the reported start page. A configured one has full paths."""
    if reported.start_page and isinstance(journey[-1], StartPageStep):
        return [StartPageStep.model_validate({"get": reported.start_page})]
    return list(journey)
