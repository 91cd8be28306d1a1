"""Calls an entry point of the agent (the kit's code on the hosts).

An entry point is a module with a function `main(machine, ...)`, whose remaining parameters are
named tuples. The control machine sends the inputs as a flat mapping of variable names to strings.
Each field of a tuple gets the variable of the same name, converted to the field's type (`str`,
`int`, `bool` or `Profile`).

If the control machine needs a result, `main` returns it as a named tuple or a dataclass, the reply.
"""

import os
from collections.abc import Callable, Mapping
from contextlib import suppress
from importlib import import_module
from typing import Any

from roles.agent.machine.clock import Clock
from roles.agent.machine.commands import Commands
from roles.agent.machine.errors import FailedError
from roles.agent.machine.files import Files
from roles.agent.machine.machine import Machine, machine_of
from roles.agent.replies import reply_line


def main_of(entry: str) -> Any:
    return import_module(f"roles.agent.{entry}").main


def inputs_of(main: Callable[..., object]) -> list[Any]:
    """Return the named tuple classes of an entry point's parameters."""
    annotations = main.__annotations__.items()
    return [kind for name, kind in annotations if name != "return" and kind is not Machine]


def filled(kind: Any, variables: Mapping[str, str]) -> Any:
    return kind(*(convert(variables[name]) for name, convert in kind.__annotations__.items()))


def call(entry: str, machine: Machine, variables: Mapping[str, str]) -> int:
    """Run an entry point, such as "steps.slot"; return its exit code."""
    main = main_of(entry)
    try:
        reply = main(machine, *(filled(kind, variables) for kind in inputs_of(main)))
    except (FailedError, OSError) as error:
        machine.say(str(error))
        return 1
    if reply is not None:
        machine.say(reply_line(reply))
    return 0


def call_here(entry: str, variables: Mapping[str, str]) -> int:
    return call(entry, machine_of(Clock(), Files(), Commands(), _print), variables)


def _print(line: str) -> None:
    # Ignore write errors, so that a step finishes even if the control machine has disconnected.
    with suppress(OSError):
        rest = f"{line}\n".encode(errors="replace")
        while rest:
            rest = rest[os.write(1, rest) :]
