"""Sends a list of requests to this host's nginx, and prints each response with its index."""

import json
from typing import NamedTuple

from roles.agent.entrance.requests import ProbeTimeouts, request_from, responses
from roles.agent.machine.machine import Machine


class Round(NamedTuple):
    """The input of `main`. `requests` is a JSON array of the HTTP requests to send."""

    requests: str


def main(machine: Machine, asked: Round, patience: ProbeTimeouts) -> None:
    requests = [request_from(each) for each in json.loads(asked.requests)]
    for number, response in responses(machine, requests, patience):
        machine.say(f"response {json.dumps([number, response])}")
