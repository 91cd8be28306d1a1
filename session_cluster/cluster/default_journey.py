"""The journey of a site that has no `journey`, or the settings of the kit's first version."""

from collections.abc import Mapping
from typing import Any

from roles.app.artifact import is_sample
from session_cluster.cluster.journey import Journey, StartPage, read_journey
from session_cluster.cluster.settings import Settings

# Old settings, which `journey` has replaced, and their defaults: the sample app's picture upload.
SMOKE_DEFAULTS = {
    "smoke_path": "/image",
    "smoke_field": "image",
    "smoke_attribute": "uploadedImage",
}


def smoke_journey(data: Mapping[str, Any]) -> list[dict[str, object]] | None:
    """Return the journey that the old settings describe; None if none is set."""
    if not SMOKE_DEFAULTS.keys() & data.keys():
        return None
    path, field, attribute = (data.get(name, default) for name, default in SMOKE_DEFAULTS.items())
    return [
        {"get": path},
        {"post": path, "file": {field: "{unique}"}},
        {"get": f"{path}/raw", "gives": "{unique}", "attribute": attribute},
    ]


def with_journey(data: Mapping[str, Any]) -> dict[str, Any]:
    """Replace the old settings by a journey, unless the operator has set one."""
    journey = smoke_journey(data)
    if journey is None:
        return dict(data)
    kept = {key: value for key, value in data.items() if key not in SMOKE_DEFAULTS}
    is_default = kept.get("journey") in (None, [], smoke_journey(SMOKE_DEFAULTS))
    return {**kept, "journey": journey} if is_default else kept


def default_journey(settings: Settings) -> Journey:
    """Return the journey for an app whose operator has set none."""
    if is_sample(settings.jar):
        return read_journey(smoke_journey(SMOKE_DEFAULTS))
    return [StartPage.model_validate({"get": f"{settings.actuator.site}/"})]
