"""Secrets from the control machine's environment."""

import os
from collections.abc import Iterable, Sequence

from roles.app.spring import application_json, owned_property
from roles.engine.errors import RefusedError
from roles.engine.text_files import is_one_line
from session_cluster.cluster.journey import Step, variables


def read_secrets(names: Iterable[str], setting: str) -> dict[str, str]:
    """Return environment variables; raises RefusedError with the names of missing ones."""
    wanted = list(names)
    missing = [name for name in wanted if name not in os.environ]
    if missing:
        raise RefusedError(
            f"{setting} needs {' and '.join(missing)} in the environment of this machine: export "
            f"{'it' if len(missing) == 1 else 'them'} first."
        )
    return {name: os.environ[name] for name in wanted}


def journey_secrets(journey: Sequence[Step]) -> dict[str, str]:
    return read_secrets(variables(journey), "journey")


def app_secrets(names: Iterable[str]) -> dict[str, str]:
    """Return an app's secrets; raises RefusedError if one is missing or can't be deployed."""
    found = read_secrets(names, "app_secrets")
    for name, value in found.items():
        if not is_one_line(value):
            raise RefusedError(
                f"app_secrets has {name}, whose value contains a line break or another control "
                "character: systemd's environment files allow only one line per variable."
            )
        if error := owned_property(application_json({name: value}), f"the value of {name}"):
            raise RefusedError(error)
    return found
