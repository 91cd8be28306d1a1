"""Sends one request to nginx on another host."""

import json
from typing import NamedTuple

from roles.agent.entrance.requests import request_from, send
from roles.agent.machine.machine import Machine
from roles.agent.machine.network import ProbeResponse


class RemoteRequest(NamedTuple):
    """The request as JSON, and its time limit."""

    request: str
    request_seconds: int


def main(machine: Machine, remote: RemoteRequest) -> ProbeResponse:
    request = request_from(json.loads(remote.request))
    return send(machine.commands, request, remote.request_seconds)
