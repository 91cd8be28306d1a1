"""The base classes through which the features extend `Settings`, `HostFacts` and `Paths`."""

from dataclasses import dataclass
from typing import TYPE_CHECKING

from session_cluster.shared.cluster.features import declarations


def _combined(kind: str) -> type:
    declared = filter(None, (getattr(each, kind) for each in declarations()))
    return type(f"Feature{kind.title()}", tuple(declared), {"__module__": __name__})


if TYPE_CHECKING:
    # mypy sees an empty class, and so rejects any use of a feature's attributes in the core.
    class _Hidden: ...

    FeatureSettings = _Hidden
    FeatureFacts = _Hidden
    FeaturePaths = _Hidden
else:
    FeatureSettings, FeaturePaths = _combined("settings"), _combined("paths")
    FeatureFacts = dataclass(frozen=True)(_combined("facts"))
