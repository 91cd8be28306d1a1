"""Builds the Actuator and readiness URLs of a slot (the blue or green JVM).

The settings can change with each deploy, so each slot's environment file records their URLs in
comments, such as `# Actuator: 127.0.0.1:9090/actuator`. Files from previous kit versions lack these
comments, so callers pass the currently configured URL as a fallback.

The path that the JVM reports for Actuator replaces the recorded one.
"""

from roles.agent.machine.files import Files
from roles.agent.slots.description import read_description
from roles.agent.slots.environment_file import ACTUATOR, READINESS, Environment, read_environment
from roles.agent.slots.names import second_port_of
from roles.agent.slots.reported import PATH, path_of
from roles.agent.slots.slot import HostSlot

READINESS_ENDPOINT = "/health/readiness"


def url_of(files: Files, slot: HostSlot, name: str, default: str, address: str) -> str:
    """Return the slot's URL for `name`, which is "Readiness" or "Actuator"."""
    environment = read_environment(files, slot.environment)
    place = environment.note(name) or default
    path, app = path_of(place), read_description(files, slot)
    if app and app.actuator and PATH.fullmatch(reported := path_of(app.actuator)):
        if name == ACTUATOR:
            path = reported
        elif has_default_readiness(environment):
            path = reported + READINESS_ENDPOINT
    port = own_port(place, environment, slot.record.port) or slot.record.port
    return f"http://{place.partition(':')[0] or address}:{port}{path}"


def has_default_readiness(environment: Environment) -> bool:
    """Return whether the readiness check is Actuator's, and not a page that the operator chose."""
    return environment.note(READINESS) == environment.note(ACTUATOR) + READINESS_ENDPOINT


def own_port(place: str, environment: Environment, slot_port: int) -> int | None:
    """Return Actuator's separate port in a slot; None if Actuator uses the app's port."""
    host, _, port = place.partition("/")[0].partition(":")
    if not host:
        # A URL without a host, such as ":8080/actuator", means that Actuator shares the app's port.
        # Ignore the 8080, because the two slots run the app on different ports.
        return None
    is_first = environment.value("SERVER_PORT") == str(slot_port)
    return int(port) if is_first else second_port_of(int(port))
