"""Lets the revisions that previous kit versions have stored run in a slot.

They can't be converted once, because their fingerprints decide about restarts.
"""

from collections.abc import Iterable, Mapping

EMPTIES_TMP = "ExecStartPre=-/usr/bin/find /tmp -mindepth 1 -delete"


def missing_redis_setup(variables: Mapping[str, str], actions: Iterable[str]) -> dict[str, str]:
    """Return the variables among `actions` that an old environment with Redis lacks.

    They stop Spring Session from sending the CONFIG command, which Redis denies the app.
    """
    has_redis = "SPRING_SESSION_REDIS_NAMESPACE" in variables
    return {name: "none" for name in actions if has_redis and name not in variables}


def unit_corrections(unit: str, current: str, release_folder: str) -> list[str]:
    """Return the systemd options that a stored unit needs in a slot."""
    lines, options = unit.splitlines(), []
    # A unit of format 1 runs the app in the link `current`, which may point to the other slot's
    # release.
    if f"WorkingDirectory={current}" in lines:
        options.append(f"WorkingDirectory={release_folder}")
    # This command would delete the other JVM's files too. systemd can only reset the whole list.
    if EMPTIES_TMP in lines:
        commands = (line for line in lines if line.startswith("ExecStartPre="))
        options += ["ExecStartPre=", *(each for each in commands if each != EMPTIES_TMP)]
    return options
