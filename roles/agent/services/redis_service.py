"""The service on a Redis host. It keeps room for sessions, and acts on Sentinel's events.

Sentinel's sandbox can't run Python, so its two scripts only write their arguments into named pipes.
"""

import os
import signal
import sys
from collections.abc import Callable
from contextlib import suppress
from threading import Thread

from roles.agent.machine.machine import Machine
from roles.agent.redis.failover import admit_apps_unless_isolated, demote
from roles.agent.redis.host import RedisHost
from roles.agent.redis.layout import RedisLayout
from roles.agent.redis.room import keep_room, restore_policy

Handler = Callable[[RedisHost, list[str]], None]


def main(machine: Machine, layout: RedisLayout) -> None:
    host = RedisHost(machine, layout)
    handlers = {layout.failover_pipe: _on_failover, layout.sighting_pipe: _on_sighting}
    threads = [Thread(target=_follow, args=(host, *each), daemon=True) for each in handlers.items()]
    for thread in threads:
        thread.start()
    signal.signal(signal.SIGTERM, lambda *_: sys.exit())
    try:
        # If a thread has crashed, systemd starts the service again.
        while all(thread.is_alive() for thread in threads):
            keep_room(host)
    finally:
        restore_policy(host)


def _on_failover(host: RedisHost, words: list[str]) -> None:
    _group, _role, _state, former_address, _former_port, new_address, _new_port = words
    demote(host, former_address, new_address)


def _on_sighting(host: RedisHost, words: list[str]) -> None:
    if words in (["+sdown"], ["-sdown"]):
        admit_apps_unless_isolated(host)


def _follow(host: RedisHost, pipe: str, handle: Handler) -> None:
    with suppress(FileExistsError):
        os.mkfifo(pipe)
    # The service has the group of Redis, which Sentinel has too.
    os.chmod(pipe, 0o620)
    # A reader that could also write sees no end of the input when a script closes the pipe.
    with open(os.open(pipe, os.O_RDWR), errors="replace") as lines:
        for line in lines:
            handle(host, line.split())
