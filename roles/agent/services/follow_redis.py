"""The service on an app server that makes the app leave a former Redis primary.

It has the environment of the active slot, and so the same Sentinels and the same login as the app.
"""

import os
from collections.abc import Mapping
from contextlib import suppress
from threading import Thread
from time import monotonic

from roles.agent.machine.connections import Endpoint
from roles.agent.machine.machine import Machine
from roles.agent.redis.client import Login, Redis, RedisError
from roles.agent.redis.following import Answer, Follower, wrong_places

LOOK_SECONDS = 0.25
SENTINEL = "SPRING_DATA_REDIS_SENTINEL_"


def main(machine: Machine) -> None:
    answers = dict.fromkeys(sentinels_in(os.environ), Answer("", monotonic()))
    for endpoint in answers:
        Thread(target=_keep_asking, args=(machine, endpoint, answers), daemon=True).start()
    follower = Follower(machine)
    # Without Sentinels, the site has a single Redis, and the primary never changes.
    while answers:
        machine.clock.sleep(LOOK_SECONDS)
        now = monotonic()
        follower.look(wrong_places(dict(answers), int(os.environ["REDIS_PORT"]), now), now)


def sentinels_in(variables: Mapping[str, str]) -> list[Endpoint]:
    trusted = variables.get("SPRING_SSL_BUNDLE_PEM_SESSIONCLUSTER_TRUSTSTORE_CERTIFICATE", "")
    nodes = (node.rpartition(":") for node in variables.get(f"{SENTINEL}NODES", "").split(","))
    return [
        Endpoint(host.strip("[]"), int(port), bool(trusted), trusted)
        for host, _, port in nodes
        if host
    ]


def _keep_asking(machine: Machine, endpoint: Endpoint, answers: dict[Endpoint, Answer]) -> None:
    login = Login(endpoint, os.environ[f"{SENTINEL}USERNAME"], os.environ[f"{SENTINEL}PASSWORD"])
    sentinel, group = Redis(machine.network, login), os.environ[f"{SENTINEL}MASTER"]
    while True:
        with suppress(RedisError), sentinel.connected():
            while primary := sentinel.primary_of(group):
                answers[endpoint] = Answer(primary, monotonic())
                machine.clock.sleep(LOOK_SECONDS)
        machine.clock.sleep(LOOK_SECONDS)
