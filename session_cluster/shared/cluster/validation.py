"""Validates an inventory's data before any host is touched."""

from collections.abc import Iterable, Mapping
from typing import Any

from pydantic import ValidationError

from roles.app.artifact import is_sample
from roles.engine.errors import RefusedError
from roles.engine.pyinfra_data import (
    CONNECTION_KEYS,
    EXECUTION_CONTROL_KEYS,
    execution_control_error,
    shell_error,
)
from roles.engine.short_messages import may_be_secret, short_refusals, shown
from roles.engine.version import refuse_newer_inventory
from roles.lb.own_settings import implied_settings
from session_cluster.shared.cluster.contradictions import contradiction
from session_cluster.shared.cluster.host_data import data_error
from session_cluster.shared.cluster.journey import Journey, StartPageStep, read_journey
from session_cluster.shared.cluster.own_data import HOST_KEYS, is_own_data
from session_cluster.shared.cluster.secrets import remember_settings, remember_unvalidated
from session_cluster.shared.cluster.setting_errors import setting_sentence, unknown_setting_sentence
from session_cluster.shared.cluster.settings import Settings

HostData = Mapping[str, Mapping[str, Any]]
# The sample app's picture upload.
SAMPLE_JOURNEY = [
    {"get": "/image"},
    {"post": "/image", "file": {"image": "{unique}"}},
    {"get": "/image/raw", "gives": "{unique}", "attribute": "uploadedImage"},
]


def is_cluster_setting(key: str) -> bool:
    return key not in CONNECTION_KEYS and key not in HOST_KEYS


def refuse_other_keys(data: Iterable[str]) -> None:
    """Refuse unknown keys in an inventory's data, and keys that change how pyinfra runs steps."""
    for key in data:
        if key in EXECUTION_CONTROL_KEYS:
            raise RefusedError(execution_control_error(key))
        if key not in Settings.model_fields:
            raise RefusedError(unknown_setting_sentence(key))


def refuse_own_data(options: Iterable[str]) -> None:
    """Refuse the operator's own keys in --data (KEY=VALUE), where no code of theirs reads them."""
    refuse_other_keys(filter(is_own_data, (each.partition("=")[0] for each in options)))


@short_refusals()
def build_settings(data: dict[str, Any]) -> Settings:
    """Validate merged inventory data.

    Raises RefusedError with one sentence that names the key, the value and what is accepted.
    """
    remember_unvalidated(data)
    if problem := data_error(data):
        raise RefusedError(problem)
    refuse_newer_inventory(data.get("minimum_version", ""))
    refuse_other_keys(data)
    try:
        settings = Settings.model_validate(data)
    except ValidationError as error:
        raise RefusedError(setting_sentence(error.errors()[0])) from None
    settings = settings.model_copy(update=implied_settings(settings))
    if reason := contradiction(settings):
        raise RefusedError(reason)
    # Validate the Actuator settings. Reading `settings.actuator` raises RefusedError if they
    # contradict each other.
    _ = settings.actuator
    remember_settings(settings)
    if not settings.journey:
        return settings.model_copy(update={"journey": default_journey(settings)})
    return settings


def cluster_data(hosts: HostData) -> dict[str, Any]:
    """Merge the cluster's settings from the data of all hosts.

    The result omits the operator's own data, but includes misspelt settings, so that
    `build_settings` can report them. Raises RefusedError if two hosts have different values for a
    setting.
    """
    merged: dict[str, Any] = {}
    source: dict[str, str] = {}
    for name, data in hosts.items():
        for key, value in data.items():
            if not is_cluster_setting(key) or is_own_data(key):
                continue
            if key in Settings.model_fields and key in merged and merged[key] != value:
                one, other = shown(merged[key]), shown(value)
                if may_be_secret(key):
                    one, other = "one value", "another"
                raise RefusedError(
                    f"{key} is {one} on {source[key]} and {other} on {name}: it "
                    "applies to the whole cluster, so set it once, in group_data/."
                )
            merged[key], source[key] = value, name
    return merged


def check_login(hosts: HostData, app_name: str) -> None:
    """Refuse sudo and shell settings of the wrong type, and an ssh_user that equals app_name."""
    for name, data in hosts.items():
        if error := shell_error(data):
            raise RefusedError(f"{name}: {error}")
        if data.get("ssh_user") == app_name:
            raise RefusedError(
                f"app_name is {app_name!r}, and so is ssh_user of {name}: the app needs its own "
                "user, without a login. Choose another app_name."
            )


def default_journey(settings: Settings) -> Journey:
    """Return the default journey: the sample app's picture upload, or a GET of the start page."""
    if is_sample(settings.jar):
        return read_journey(SAMPLE_JOURNEY)
    return [StartPageStep.model_validate({"get": f"{settings.actuator.site}/"})]
