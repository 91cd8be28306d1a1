"""All that a revision gives the app besides its JAR, in a form that can be compared."""

import re
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass

import yaml

from roles.agent.slots.environment import comment_in, profile_in
from roles.app.environment import parse_lines
from roles.app.jar_properties import active_properties
from roles.app.own_files import configuration_in
from roles.app.spring import flattened
from roles.profile import Profile

# What the settings put into a slot's unit.
IN_UNIT = {
    "Java": r"^ExecStart=(\S+)",
    "app_heap_percent": r"MaxRAMPercentage=(\d+)",
    "the user": r"^(?:User|Group)=(.*)",
    "the working directory": r"^WorkingDirectory=(.*)",
    "the umask": r"^UMask=(.*)",
    "the writable folders": r"^RequiresMountsFor=(.*)",
}


@dataclass(frozen=True, repr=False)
class AppSetup:
    """`properties` includes those in the `files`. Only `service` has no secrets."""

    variables: Mapping[str, str]
    properties: Mapping[str, str]
    files: Mapping[str, bytes]
    service: Mapping[str, str]
    profile: Profile
    static: str


def read_setup(
    environment: str, properties: str, unit: str, files: Mapping[str, bytes]
) -> AppSetup:
    variables = parse_lines(environment)
    profiles = variables.get("SPRING_PROFILES_ACTIVE", "")
    documents = configuration_in(files)
    # To Spring, a name without a value is empty.
    values = {name: None for each in documents for name, value in each.properties if value is None}
    values |= {each.name: each.value for each in active_properties(documents, profiles)}
    # If an edit by hand has broken the file, all its properties count as new.
    with suppress(yaml.YAMLError):
        if isinstance(own := yaml.safe_load(properties), dict):
            values |= dict(flattened(own))
    service = {
        name: " ".join(re.findall(pattern, unit, re.MULTILINE)) for name, pattern in IN_UNIT.items()
    }
    service["the readiness check"] = comment_in(environment, "Readiness")
    return AppSetup(
        variables,
        {str(name): "" if value is None else str(value) for name, value in values.items()},
        files,
        service,
        profile_in(environment),
        comment_in(environment, "Static files"),
    )
