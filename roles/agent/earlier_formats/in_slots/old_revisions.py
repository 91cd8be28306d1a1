"""Lets the revisions that were stored in the formats 1 and 2 run in a slot.

They can't be converted once, because their fingerprints decide about restarts.
"""

from collections.abc import Iterable, Mapping


def missing_redis_setup(variables: Mapping[str, str], actions: Iterable[str]) -> dict[str, str]:
    """Return the variables among `actions` that an old environment with Redis lacks.

    They stop Spring Session from sending the CONFIG command, which Redis denies the app.
    """
    has_redis = "SPRING_SESSION_REDIS_NAMESPACE" in variables
    return {name: "none" for name in actions if has_redis and name not in variables}


def unit_corrections(unit: str, current: str, release_folder: str) -> list[str]:
    """Return the systemd options that a stored unit needs in a slot."""
    # A unit of format 1 runs the app in the link `current`, which may point to the other slot's
    # release.
    if f"WorkingDirectory={current}" in unit.splitlines():
        return [f"WorkingDirectory={release_folder}"]
    return []
