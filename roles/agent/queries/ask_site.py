"""Sends a list of requests to this host's nginx."""

import json
from typing import NamedTuple

from roles.agent.entrance.requests import ProbeTimeouts, request_from, responses
from roles.agent.machine.machine import Machine
from roles.agent.machine.network import ProbeResponse


class Round(NamedTuple):
    """The input of `main`. `requests` is a JSON array of the HTTP requests to send."""

    requests: str


class Responses(NamedTuple):
    """The reply: each response, with the index of its request."""

    numbered: list[tuple[int, ProbeResponse]]


def main(machine: Machine, asked: Round, patience: ProbeTimeouts) -> Responses:
    requests = [request_from(each) for each in json.loads(asked.requests)]
    return Responses(list(responses(machine, requests, patience)))
