"""Finds the TCP connections on which a request waits for its response."""

import re
from collections.abc import Iterable
from typing import Literal

from roles.agent.machine.commands import Commands

Side = Literal["server", "client"]


def waiting_requests(commands: Commands, side: Side, ports: Iterable[int]) -> list[float]:
    """Return for how many seconds each connection to the server's ports has waited."""
    end = "sport" if side == "server" else "dport"
    # On a server, also those whose client has given up.
    states = ("state", "established", "state", "close-wait")
    matches = " or ".join(f"{end} = :{port}" for port in ports)
    return _waits_in(commands.output("ss", "-HOtin", *states, f"( {matches} )"), side)


def _waits_in(sockets: str, side: Side) -> list[float]:
    waits = []
    for line in sockets.splitlines():
        # ss leaves out what is 0.
        found = {name: int(value) for name, value in re.findall(r" (\w+):(\d+)\b", line)}
        received = found.get("data_segs_in", 0), found.get("lastrcv", 0)
        sent = found.get("data_segs_out", 0), found.get("lastsnd", 0)
        (requests, asked), (responses, answered) = (
            (received, sent) if side == "server" else (sent, received)
        )
        if requests and (not responses or answered > asked):
            waits.append(asked / 1000)
    return waits
