"""Bundles the agent (roles/agent/, the kit's Python code on the hosts) into a single program.

An entry point is a module of the agent with a `main` function, such as "steps.slot". The program
contains the requested entry points, the modules that they import, and their input variables.

The kit sends the program along with each shell script that calls the agent. A script therefore
never calls agent code from another kit version. Only the agent's long-running services are
installed permanently on the hosts.
"""

from collections.abc import Callable, Iterable, Mapping, Sequence
from functools import cache
from importlib.machinery import SourceFileLoader
from modulefinder import ModuleFinder
from pathlib import Path
from typing import Any, Concatenate, NamedTuple, ParamSpec

from roles.agent.entry import inputs_of, main_of
from roles.agent.machine.machine import Machine
from roles.engine.declared_script import Script
from roles.engine.folders import ROOT
from roles.engine.templates import render

# The distribution's Python, isolated from environment variables and from installed packages.
PYTHON = "/usr/bin/python3 -I -S"
PYTHON_PACKAGE = "python3"
Inputs = ParamSpec("Inputs")


class AgentCall(NamedTuple):
    """The script and variables with which `run_script` calls an entry point of the agent."""

    script: Script
    variables: Mapping[str, str]


def call_of(
    main: Callable[Concatenate[Machine, Inputs], object],
    *inputs: Inputs.args,
    **named: Inputs.kwargs,
) -> AgentCall:
    """Return the `AgentCall` that runs the entry point `main` with these inputs.

    On the host, roles/agent/entry.py supplies the first argument, the `Machine`.
    """
    script = Script(f"{main.__module__.replace('.', '/')}.py")
    return AgentCall(script, variables_of(*inputs, *named.values()))


def variables_of(*inputs: Any) -> dict[str, str]:
    """Convert the fields of named tuples to script variables, whose values are strings."""
    return {name: _as_text(value) for each in inputs for name, value in each._asdict().items()}


def _as_text(value: object) -> str:
    if isinstance(value, bool):
        return "yes" if value else ""
    return str(value)


def module_file(name: str) -> Path:
    """Return the file of a module such as "roles.agent.steps.slot"."""
    return ROOT / f"{name.replace('.', '/')}.py"


@cache
def _is_module(name: str) -> bool:
    return module_file(name).exists()


@cache
def _source(name: str) -> str:
    return module_file(name).read_text(encoding="utf-8")


@cache
def _imported(module: str) -> list[str]:
    """Return the kit's modules that `module` imports."""
    # Scan the cached bytecode, because parsing the source would slow down every run.
    code = SourceFileLoader(module, str(module_file(module))).get_code(module)
    assert code
    imported = []
    for kind, arguments in ModuleFinder().scan_opcodes(code):
        if kind == "absolute_import" and arguments[1].startswith("roles."):
            names, origin = arguments
            imported += [origin] if _is_module(origin) else [f"{origin}.{name}" for name in names]
    return imported


def sources(entries: Iterable[str]) -> dict[str, str]:
    """Return the source code of the entry points and the kit modules they import, by name."""
    found: dict[str, str] = {}
    wanted = [f"roles.agent.{name}" for name in ("entry", *entries)]
    while wanted:
        name = wanted.pop()
        if name not in found:
            found[name] = _source(name)
            wanted += _imported(name)
    return dict(sorted(found.items()))


def program(entries: Sequence[str], variables: Mapping[str, str]) -> str:
    """Return the source of a program that contains the entry points `entries` and their inputs.

    The host starts the program as `python3 FILE ENTRY`. An entry point receives its inputs as named
    tuples, and each field is filled from the variable of the same name. The program contains no
    other variables.
    """
    inputs = (kind for entry in entries for kind in inputs_of(main_of(entry)))
    fields = {field for kind in inputs for field in kind._fields}
    used = {name: variables[name] for name in sorted(fields & variables.keys())}
    return render("agent/program.py.j2", sources=sources(entries), variables=ascii(used))
