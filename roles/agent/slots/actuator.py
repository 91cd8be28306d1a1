"""Finds a slot's Actuator.

Its URLs are in the slot's environment, as HOST:PORT/PATH, since the next revision may have others.
Without a host, it shares the app's address and port. The files of earlier kits lack the URLs: then
today's settings count.
"""

from roles.agent.machine.files import Files
from roles.agent.slots.environment import comment_in, value_in
from roles.agent.slots.names import second_port_of
from roles.agent.slots.slot import Slot


def url_of(files: Files, slot: Slot, name: str, default: str, address: str) -> str:
    """Return the URL that the environment names "Readiness" or "Actuator"."""
    environment = files.text(slot.environment)
    place = comment_in(environment, name) or default
    _, slash, path = place.partition("/")
    port = own_port(place, environment, slot.record.port) or slot.record.port
    return f"http://{place.partition(':')[0] or address}:{port}{slash}{path}"


def own_port(place: str, environment: str, slot_port: int) -> int | None:
    """Return Actuator's port in a slot, if it has its own."""
    host, _, port = place.partition("/")[0].partition(":")
    if not host:
        return None
    is_first = value_in(environment, "SERVER_PORT") == str(slot_port)
    return int(port) if is_first else second_port_of(int(port))
