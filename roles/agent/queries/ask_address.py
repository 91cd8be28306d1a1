"""Sends one request to nginx on another host, and prints the status."""

import json
from typing import NamedTuple

from roles.agent.entrance.requests import request_from, send
from roles.agent.machine.machine import Machine


class RemoteRequest(NamedTuple):
    """The request as JSON, and its time limit."""

    request: str
    request_seconds: int


def main(machine: Machine, remote: RemoteRequest) -> None:
    request = request_from(json.loads(remote.request))
    machine.say(send(machine.commands, request, remote.request_seconds).shown_status)
